// The `/cases` entry point: the format of kube-proxy test scenarios ("cases"), and the code that runs them.

// Test packets with their expected outcomes, for the simulator or a real kernel
export { type PacketTable, packetTables } from '../testing/packet-tables.ts'
// Drivers, which run a scenario against one implementation
export type { CaseDriver, CaseTracked, FlowResult } from './case-driver.ts'
// Helpers that read a scenario's settings
export { configurationOf, familiesOf, flowName, localAddressesOf, machineOf, nodeOf } from './case-options.ts'
// Comparison of expected and actual results
export { chainDifference, isListedChain, readSaved, ruleToSaveForm, type SavedTables } from './compare-saved.ts'
export { compareTables } from './compare-tables.ts'
// The scenario format, the runner and its helpers
export { configureCase } from './configure-case.ts'
export { differ } from './differ.ts'
export { createLibraryDriver } from './library-driver.ts'
export {
  type CaseConfig,
  type CaseFlow,
  type CaseRequest,
  type CaseStep,
  type CaseSync,
  isProxyCase,
  type Manifest,
  type NftTables,
  type ProxyCase,
} from './proxy-case.ts'
export { runProxyCase } from './run-proxy-case.ts'
