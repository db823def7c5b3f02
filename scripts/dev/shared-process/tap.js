// Replaces tap in a shared process: calls on the root test go to the test that represents the
// current file.

/** @typedef {import('tap').Test} Test */

/** @type {Test | undefined} */
let fileTest

/** @param {Test} t the test of the file that is imported next */
export function setFileTest(t) {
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
