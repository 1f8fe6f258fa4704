// Registers the DNS matchers with vitest, as a side effect of `import '@kubewire/dns-core/testing/vitest'`.

import { expect } from 'vitest'
import type { ExpectedReply } from '../cases/dns-case.ts'
import { dnsMatchers } from './match-answer.ts'

/** The matchers that this entry point adds to `expect(…)`. */
export interface DnsMatchers {
  /**
   * Asserts how `dnsOf(objects)` answers the query `NAME TYPE`. It must be awaited. It throws, even under `.not`, if an
   * argument is malformed or `expected` names an object that does not exist.
   *
   * @param expected - an object whose addresses are the answer, such as `svc/shop/tea`; a response code; the records in
   * any order; or the keys of a scenario's `expect`
   * @example
   * await expect(dns).toAnswer('tea.shop.svc.cluster.local. A', 'svc/shop/tea')
   * await expect(dns).toAnswer('tea.shop.svc.cluster.local. A', ['tea.shop.svc.cluster.local. 5 IN A 10.96.4.4'])
   * await expect(dns).toAnswer('tee.shop.svc.cluster.local. A', { rcode: 'NXDOMAIN' })
   */
  toAnswer(question: string, expected: string | readonly string[] | ExpectedReply): Promise<void>
}

declare module 'vitest' {
  // The type parameters are omitted, because they differ between versions of vitest.
  interface Matchers extends DnsMatchers {}
}

expect.extend(dnsMatchers)
