// Registers the DNS matchers with vitest, as a side effect of `import '@kubewire/dns-core/testing/vitest'`.

import { expect } from 'vitest'
import type { ExpectedReply } from '../cases/dns-case.ts'
import { dnsMatchers } from './match-answer.ts'

/** The matchers that this entry point adds to `expect(…)`. */
export interface DnsMatchers {
  /**
   * Asserts how a simulated cluster DNS answers `question`, which has the form `NAME TYPE`. The value under test comes
   * from `dnsOf(objects)`, which serves the given Kubernetes objects. The assertion must be awaited. It throws, even
   * under `.not`, if an argument is malformed or `expected` names a Kubernetes object that does not exist.
   *
   * @param expected - one of:
   * - a Kubernetes object whose addresses are the answer, such as `svc/shop/tea` for Service `tea` in namespace `shop`
   * - a response code, such as `NXDOMAIN`
   * - a list of the answer's records, in any order
   * - the expected parts of the reply, such as `{ rcode: 'NXDOMAIN' }`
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
