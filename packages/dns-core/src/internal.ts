// Exports for Kubewire's own packages. They may change in any release.

export type { DaemonPorts } from './chain/daemon-ports.ts'
export { reverseNameOf } from './corefile/zones.ts'
export { triggerTimeMs } from './kube/programming-latency.ts'
export { CacheMemory } from './limits/cache-memory.ts'
export { mountedImports } from './server/given-files.ts'
export { offlinePorts } from './server/plain-ports.ts'
