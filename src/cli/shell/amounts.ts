// Formats resource amounts in the syntax that flags accept.

/** `cpus:4;mem:8192`; empty if there are none. */
export const amountsText = (amounts: Readonly<Record<string, unknown>> = {}): string =>
  Object.entries(amounts)
    .map(([name, value]) => `${name}:${String(value)}`)
    .join(';')
