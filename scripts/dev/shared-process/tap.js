// Stands in for tap in files that run together: what a file asks of the top is done by the test that stands for the file.

/** @typedef {import('tap').Test} Test */

/** @type {Test | undefined} */
let fileTest

/** @param {Test} t the test of the file that is imported next */
export function standFor(t) {
  fileTest = t
}

const top = new Proxy(
  {},
  {
    get(_, name) {
      const found = /** @type {any} */ (fileTest)?.[name]
      return typeof found === 'function' ? found.bind(fileTest) : found
    },
  },
)

// oxlint-disable-next-line no-default-export -- tests import tap this way
export { top as default }
