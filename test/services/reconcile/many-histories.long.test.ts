// The random histories of one app, many more of them.

await import('./promises.test.ts')
