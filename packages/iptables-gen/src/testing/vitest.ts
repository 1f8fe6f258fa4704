// Registers the `toDeliver` matcher with Vitest when imported: `import '@kubewire/iptables-gen/testing/vitest'`.

import { expect } from 'vitest'
import { packetMatchers } from './match-packet.ts'

/** The types of the matchers that this module adds to `expect(…)`. */
export interface PacketMatchers {
  /**
   * Asserts where kube-proxy's rules send a new connection. The value given to `expect` holds the Kubernetes `objects`,
   * and the name of the `node` whose rules are simulated. NetworkPolicy is not considered. The matcher throws, under
   * `.not` too, if an argument is malformed, a name is unknown, or the objects do not determine the result.
   *
   * @param from - an address, the word `node` for the node itself, or a Pod or workload such as `deploy/shop/web`
   * @param to - `svc/shop/api:80` or `10.96.4.4:80`, optionally followed by `/udp` or `/sctp`
   * @param landsOn - `untouched` (accepted without DNAT), `rejected`, `dropped`, or every endpoint that the connection
   * can reach, each as a workload or `ADDRESS:PORT`, separated by spaces
   * @param options.isSourceRewritten - if set, also asserts whether the connection is masqueraded (SNAT)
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
