// Resource limits that keep one object or namespace from overloading the controller or nginx. They are enforced when
// Ingresses and Gateway API objects are converted to nginx configuration. docs/threat-model.md documents them.

/** The limits. Each is far above what publicly available configurations need. */
export const resourceLimits = {
  /**
   * The maximum estimated size (8 MiB) of an Ingress or Gateway API route, once its settings are repeated for each of
   * its paths, hosts and listeners.
   */
  maxExpandedBytes: 8_388_608,
  /** The maximum number of regexes in one `server-alias` annotation. */
  maxRegexAliases: 32,
  /** The maximum number of backtracking steps that a regex in `server-alias` may need for a host of 64 characters. */
  maxAliasBacktrackSteps: 2e8,
  /** The maximum number of ports of the controller's Pod that the Gateways of one namespace may use. */
  gatewayPortsPerNamespace: 256,
  /**
   * The maximum number of hosts of one namespace that need their own server block. This is the default of
   * `--max-server-blocks`.
   */
  serverBlocksPerNamespace: 1000,
  /** The highest bcrypt cost of a basic authentication password. This is the default of `--max-password-cost`. */
  maxPasswordCost: 12,
  /**
   * The maximum number of distinct capture group names in the regexes of one Ingress. Each name becomes an nginx
   * variable, for which nginx reserves space in every request of every host.
   */
  maxCaptureNames: 32,
} as const

/**
 * Returns an error message that ends with `remedy` if `bytes` exceeds `resourceLimits.maxExpandedBytes`, and otherwise
 * `undefined`.
 */
export function whyTooLarge(bytes: number, remedy: string): string | undefined {
  const mebibytes = (count: number): string => `${Math.ceil(count / 2 ** 20)} MiB`
  return bytes > resourceLimits.maxExpandedBytes
    ? `the object is too large: it expands to about ${mebibytes(bytes)}, above the limit of ${mebibytes(resourceLimits.maxExpandedBytes)}; ${remedy}`
    : undefined
}
