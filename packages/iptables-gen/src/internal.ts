// Exports for kube-proxy-ts and the `kubewire` command. They may change in any release.

export { type IpvsChange, ipvsChanges } from './config/ipvs-changes.ts'
export { loopbackWarnings } from './config/loopback-warnings.ts'
export {
  type NodeBaseline,
  nodeBaseline,
  nodeRestartMessages,
  nodeRestartReason,
  untestableChanges,
} from './config/restart-reasons.ts'
export { splitHostPort } from './config/split-host-port.ts'
export { checkStart, whyUnsupported } from './config/start-checks.ts'
export { conntrackSettings, countCpus, needsRouteLocalnet, planSysctls, wantedHashSize } from './config/sysctls.ts'
export type { CleanupScope } from './plan/cleanup.ts'
export { type KnownJump, knownChains, knownJumps } from './plan/known-rules.ts'
export { newProblems } from './proxy/new-problems.ts'
export { servesNodePorts } from './proxy/stale-flows.ts'
export { createUdpFlowTracker, type UdpFlowTracker } from './proxy/udp-flow-tracker.ts'
export { soleDestination } from './simulate/candidate-rules.ts'
