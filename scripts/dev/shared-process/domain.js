// Stands in for async-hook-domain, by which tap finds the test that an uncaught error belongs to. That package follows every promise, which
// takes a quarter of the time of tests in a simulated world. Files run one after the other here, so main.js knows the file without it.

export class Domain {
  destroy() {}
}
