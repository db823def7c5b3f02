// The random histories of one app, many more of them.

await import('./invariants.test.ts')
