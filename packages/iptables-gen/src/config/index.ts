// The `/config` entry point: loads a KubeProxyConfiguration from a file or flags, and derives the rule generator's
// options.

export { checkConfiguration } from './check.ts'
export { type ConntrackConfiguration, type ProxyConfiguration, withDefaults } from './defaults.ts'
export { familyOptions } from './family-options.ts'
export type { FieldValue } from './fields.ts'
export { flagSyntax, flagTable } from './flag-table.ts'
export { type ProxyFlags, proxyFlagsOf } from './flags.ts'
export type { LoadedConfiguration } from './load.ts'
export { loadConfiguration } from './load.ts'
export { detectNodeIps, type NodeIps, nodeAddresses } from './node-ips.ts'
export { type GivenValues, parseConfiguration } from './parse.ts'
export { configurationData, printConfiguration } from './print.ts'
