// The storm with more seeds.

await import('./random-faults.test.ts')
