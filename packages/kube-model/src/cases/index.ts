// The `/cases` entry point: types and helpers shared by the DNS, proxy and ingress scenario runners.
export type { CaseFile, ProbeResult } from './probe-result.ts'
export { anyOf, type CaseKeys, printCasePath, unknownKeys } from './unknown-keys.ts'
