// What one object may cost the controller and nginx. docs/threat-model.md states these numbers.

/** The limits. Each is far above what public configurations need. */
export const budgets = {
  /** The estimated size of an Ingress or route once it is expanded for each of its paths, hosts and listeners. */
  expandedBytes: 8_388_608,
  regexAliases: 32,
  /** The bound of `backtrackingSteps` for a regex alias and a host of 64 characters. */
  aliasSteps: 2e8,
  /** Pod ports of the Gateways of one namespace. */
  gatewayPortsPerNamespace: 256,
  /** The default of `--max-server-blocks`. */
  serverBlocksPerNamespace: 1000,
  /** The default of `--max-password-cost`. */
  passwordCost: 12,
  /** Each name is a variable in every request of every host. */
  captureNames: 32,
} as const

/** Why an object of this expanded size is rejected; `undefined` if it fits. */
export function whyTooLarge(bytes: number, remedy: string): string | undefined {
  const mebibytes = (count: number): string => `${Math.ceil(count / 2 ** 20)} MiB`
  return bytes > budgets.expandedBytes
    ? `the object is too large: it expands to about ${mebibytes(bytes)}, above the limit of ${mebibytes(budgets.expandedBytes)}; ${remedy}`
    : undefined
}
