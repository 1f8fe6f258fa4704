// The test matchers that check a simulated cluster's DNS, Service rules, Ingress routing and end-to-end connectivity.
// `matchers` is for jest's `expect.extend`, and `assertThat` offers the same checks to test runners without `expect`.

import { AssertionError } from 'node:assert'
import { dnsMatchers } from '@kubewire/dns-core/testing'
import { packetMatchers } from '@kubewire/iptables-gen/testing'
import type { MatchResult } from '@kubewire/kube-model/internal'
import { requestMatchers } from '@kubewire/nginx-gen/testing'
import type { ClusterUnderTest } from './load-cluster.ts'
import { toIsolate, toReach, toRequireLogin } from './match-reach.ts'

/**
 * All matchers, for jest. Importing this package declares their types. With vitest, import `@kubewire/testing/vitest`.
 *
 * Arguments name objects as `KIND/NAMESPACE/NAME`, such as `deploy/shop/web`, followed by `:PORT` where needed.
 *
 * A matcher throws, even under `.not`, if an argument is malformed, a name is unknown, or the manifests do not
 * determine the result.
 *
 * @example
 * expect.extend(matchers)
 * expect(loadCluster('k8s/')).toServe('https://shop.example.org/api', 'svc/shop/api:80')
 */
export const matchers: {
  /**
   * Asserts the reply of cluster DNS to the query `NAME. TYPE`. It must be awaited. The expected reply is one of:
   *
   * - the object whose addresses are the answer;
   * - a response code, such as `NXDOMAIN`;
   * - the records, in any order.
   *
   * @example
   * await assertThat(cluster).toAnswer('api.shop.svc.cluster.local. A', 'svc/shop/api')
   */
  readonly toAnswer: typeof dnsMatchers.toAnswer
  /**
   * Asserts where kube-proxy's rules send a new connection, ignoring NetworkPolicy. The client is a workload, a Pod, an
   * address or `node`. The expected result is a space-separated list of workloads or `ADDRESS:PORT`, or else
   * `rejected`, `dropped` or `untouched` (not redirected).
   *
   * @example
   * assertThat(cluster).toDeliver('deploy/shop/web', 'svc/shop/api:80', 'deploy/shop/api:8080')
   */
  readonly toDeliver: typeof packetMatchers.toDeliver
  /**
   * Asserts what the ingress controller does with `[METHOD] URL`. The answer is a backend, optionally followed by the
   * path that it receives; a status such as `404`; a redirect such as `308 https://…`; or `refused`.
   *
   * @example
   * assertThat(cluster).toServe('https://shop.example.org/api/cups', 'svc/shop/api:80 /cups')
   */
  readonly toServe: typeof requestMatchers.toServe
  /**
   * Asserts that a client reaches a URL or port through DNS, Service rules, NetworkPolicy and routes; with `.not`, that
   * it certainly fails. It must be awaited. The client is a workload, a Pod, an address, or `''` for the internet.
   *
   * @example
   * await assertThat(cluster).toReach('deploy/shop/web', 'svc/shop/db:5432')
   */
  readonly toReach: typeof toReach
  /**
   * Asserts that a client cannot reach the Pods of a Service or workload on any port, address, Ingress or route. Use it
   * for security rules: `.not.toReach` checks only one connection.
   *
   * A pass means that the protections written in your files deny this client on the paths that Kubewire follows:
   * Services, Ingresses, routes and NetworkPolicies. It does not prove that the site is unreachable. Kubewire trusts that
   * your controller and cloud are the ones that these settings are for, that they apply them unchanged, and that your
   * login service refuses strangers. It does not follow unrendered charts, operators, tunnels, routers or cloud
   * resources. It does not check what you list under `private` or `reviewed`.
   *
   * @example
   * assertThat(cluster).toIsolate('deploy/shop/web', 'sts/shop/db')
   */
  readonly toIsolate: typeof toIsolate
  /**
   * Asserts that a URL denies a client without a password, session or client certificate. If the Ingress has the
   * annotation `satisfy: any`, an allowed address needs no login, so give the client's address as the option `from`.
   *
   * @example
   * assertThat(cluster).toRequireLogin('https://shop.example.org/admin')
   */
  readonly toRequireLogin: typeof toRequireLogin
} = {
  toReach,
  toIsolate,
  toRequireLogin,
  ...dnsMatchers,
  ...packetMatchers,
  ...requestMatchers,
}

/** The matchers as methods that throw on failure. Those that return a promise must be awaited. */
export type Assertions = {
  readonly [Name in keyof typeof matchers]: (typeof matchers)[Name] extends (
    cluster: never,
    ...args: infer Args
  ) => infer Result
    ? (...args: Args) => Result extends Promise<unknown> ? Promise<void> : void
    : never
}

/**
 * The matchers for node:test, or any other runner. A failure throws an `AssertionError`.
 *
 * @example
 * assertThat(cluster).toDeliver('deploy/shop/web', 'svc/shop/api:80', 'deploy/shop/api:8080')
 * assertThat(cluster).not.toServe('https://shop.example.org/admin', 'svc/shop/admin')
 */
export function assertThat(cluster: ClusterUnderTest): Assertions & { readonly not: Assertions } {
  return { ...bindMatchers(cluster, true), not: bindMatchers(cluster, false) }
}

/**
 * Binds each matcher to the cluster. The methods throw unless the matcher's `pass` equals `shouldPass`, which is false
 * for `.not`.
 */
function bindMatchers(cluster: ClusterUnderTest, shouldPass: boolean): Assertions {
  const entries = Object.entries(matchers).map(([name, matcher]) => {
    const assert = (...args: readonly unknown[]): unknown => {
      const check = ({ pass, message }: MatchResult): void => {
        // `stackStartFn` makes the stack trace start in the user's test.
        if (pass !== shouldPass) throw new AssertionError({ message: message(), stackStartFn: assert })
      }
      const result = (matcher as (...all: readonly unknown[]) => MatchResult | Promise<MatchResult>)(cluster, ...args)
      return 'then' in result ? result.then(check) : check(result)
    }
    return [name, assert]
  })
  return Object.fromEntries(entries) as Assertions
}
