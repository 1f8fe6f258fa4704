// Wiring for kube-proxy-ts. It may change in any release.

export { createUdpFlowTracker, type UdpFlowTracker } from './proxy/udp-flow-tracker.ts'
