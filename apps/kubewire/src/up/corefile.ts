// Rewrites the demo's Corefile to listen on loopback and unprivileged ports, for the demo without root.

import { demoNetwork } from './plan.ts'

/** Moves DNS to `port`, and the health, ready and metrics endpoints to the three ports after it. */
export function highPortCorefile(text: string, port: number): string {
  const { dnsPodIp } = demoNetwork
  return text
    .replaceAll(`${dnsPodIp}:8080`, `127.0.0.1:${port + 1}`)
    .replaceAll(`${dnsPodIp}:8181`, `127.0.0.1:${port + 2}`)
    .replaceAll(`${dnsPodIp}:9153`, `127.0.0.1:${port + 3}`)
    .replaceAll(dnsPodIp, '127.0.0.1')
    .replaceAll('.:53 {', `.:${port} {`)
}
