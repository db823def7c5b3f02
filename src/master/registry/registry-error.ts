/** An operation is invalid for the current registry. Nothing was changed. */
export class RegistryError extends Error {
  override readonly name = 'RegistryError'
}
