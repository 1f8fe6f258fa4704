// Exports for coredns-ts. They may change in any release.

export type { DaemonPorts } from './chain/daemon-ports.ts'
export { CacheMemory } from './limits/cache-memory.ts'
