// The random fault test with more seeds.

await import('./random-faults.test.ts')
