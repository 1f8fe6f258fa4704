// The timer with which the file, auto, hosts and loadbalance plugins check their files for changes.

import type { Ports } from '../../chain/ports.ts'

/** Calls `poll` after each interval until the returned function is called. An interval of 0 or infinity means never. */
export function pollEvery(ports: Pick<Ports, 'schedule'>, intervalMs: number, poll: () => void): () => void {
  if (intervalMs <= 0 || !Number.isFinite(intervalMs)) return () => {}
  const tick = (): void => {
    cancel = ports.schedule(intervalMs, tick)
    poll()
  }
  let cancel = ports.schedule(intervalMs, tick)
  return () => cancel()
}
