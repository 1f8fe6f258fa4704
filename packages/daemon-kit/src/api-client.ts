// What the programs' connections to the API server have in common.

import type { WatchResourceOptions } from '@kubewire/informer'
import type { ConnectClusterOptions } from './cluster.ts'
import type { Log } from './log.ts'

/**
 * For large collections. API servers before 1.37 compress a list but not a streamed one, which is eight times the bytes.
 * Later ones compress a stream event by event, which takes more of their CPU.
 */
export const compressedList: WatchResourceOptions = { initialList: 'paged' }

/** Names the program in audit logs, as client-go does, and logs the API server's warnings. */
export function clientIdentity(program: string, version: string, log: Pick<Log, 'warn'>): ConnectClusterOptions {
  return {
    userAgent: `${program}/v${version} (${process.platform}/${process.arch})`,
    onWarning: (text) => log.warn(`Warning from the API server: ${text}`),
  }
}
