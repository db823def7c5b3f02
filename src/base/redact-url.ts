// Removes secrets from URLs, for logs, messages and pages.

/**
 * The URL without its user, its password and the values in its query. Each of them may be a secret: some services take a token as
 * the user, and each has its own name for a signature. Texts that are no URLs, such as paths, are returned as they are.
 */
export function redactUrl(text: string): string {
  const [, scheme, rest = ''] = /^(\s*[a-z][\w+.-]*:\/\/)(.*)$/is.exec(text) ?? []
  if (scheme === undefined) return text
  // In a malformed URL the password may contain `/`, `?` or `#`, so everything up to the last `@` is hidden.
  const clear = URL.canParse(text) ? rest : rest.replace(/^.*@/s, '@')
  const [, place = '', query = '', fragment = ''] = /^([^?#]*)(\?[^#]*)?(.*)$/s.exec(clear) ?? []
  return [
    scheme,
    place.replace(/^[^/]*@/, '***@'),
    query.replaceAll(/([?&])(?:([^&=]*=)[^&]*|[^&]+)/g, '$1$2***'),
    fragment === '' ? '' : '#***',
  ].join('')
}
