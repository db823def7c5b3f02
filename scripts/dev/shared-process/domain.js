// Replaces async-hook-domain, which tap uses to attribute an uncaught error to a test. That package
// tracks every promise, which takes a quarter of the time of simulated tests. Files run
// sequentially here, so main.js knows the file without it.

export class Domain {
  destroy() {}
}
