// Registers the `toDeliver` matcher with Vitest when imported: `import '@kubewire/iptables-gen/testing/vitest'`.

import { expect } from 'vitest'
import { packetMatchers } from './match-packet.ts'

/** The types of the matchers that this module adds to `expect(…)`. */
export interface PacketMatchers {
  /**
   * Asserts where the Service rules of `{ objects, node }` send a new connection. NetworkPolicy is not considered. A
   * malformed argument or an unknown name throws, under `.not` too.
   *
   * @param from - an address, `node`, or a Pod or workload such as `deploy/shop/web`
   * @param to - `svc/shop/api:80` or `10.96.4.4:80`, optionally followed by `/udp` or `/sctp`
   * @param landsOn - `untouched` (accepted without DNAT), `rejected`, `dropped`, or all targets: workloads or
   * `ADDRESS:PORT`, separated by spaces
   * @example
   * expect({ objects, node: 'node-1' }).toDeliver('deploy/shop/web', 'svc/shop/api:80', 'deploy/shop/api:8080')
   * expect({ objects, node: 'node-1' }).toDeliver('192.0.2.99', '203.0.113.20:80', 'dropped')
   */
  toDeliver(from: string, to: string, landsOn: string, options?: { readonly isSourceRewritten?: boolean }): void
}

declare module 'vitest' {
  // The type parameters are omitted, because they differ between versions of vitest.
  interface Matchers extends PacketMatchers {}
}

expect.extend(packetMatchers)
