// Wiring for kube-proxy-ts and the command line. It may change in any release.

export { type IpvsChange, ipvsChanges } from './config/ipvs-changes.ts'
export { loopbackWarnings } from './config/loopback-warnings.ts'
export { servesNodePorts } from './proxy/stale-flows.ts'
export { createUdpFlowTracker, type UdpFlowTracker } from './proxy/udp-flow-tracker.ts'
export { soleDestination } from './simulate/candidate-rules.ts'
