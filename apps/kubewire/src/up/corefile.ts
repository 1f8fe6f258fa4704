// Rewrites the demo's Corefile to listen on loopback and unprivileged ports, for the demo without root.

import { demoNetwork } from './plan.ts'

/** Moves DNS to `port`, and the health, ready and metrics endpoints to the three ports after it. */
export function highPortCorefile(text: string, port: number): string {
  const listeners = [':8080', ':8181', ':9153']
  return listeners
    .reduce(
      (moved, listener, i) => moved.replaceAll(`${demoNetwork.dnsPod}${listener}`, `127.0.0.1:${port + 1 + i}`),
      text,
    )
    .replaceAll(demoNetwork.dnsPod, '127.0.0.1')
    .replaceAll('.:53 {', `.:${port} {`)
}
