// Importing this file adds the matchers to vitest's `expect`: `import '@kubewire/testing/vitest'`. They check a cluster
// that is simulated from manifests: `await expect(loadCluster('k8s/')).toReach('deploy/shop/web', 'svc/shop/db:5432')`.
// Objects are named as `KIND/NAMESPACE/NAME`. The first three imports add `toAnswer` (DNS), `toDeliver` (Service rules)
// and `toServe` (Ingress).

import '@kubewire/dns-core/testing/vitest'
import '@kubewire/iptables-gen/testing/vitest'
import '@kubewire/nginx-gen/testing/vitest'
import { expect } from 'vitest'
import { type LoginOptions, type ReachOptions, toIsolate, toReach, toRequireLogin } from './match-reach.ts'

/** The matchers that follow a connection end to end. */
export interface ReachMatchers {
  /**
   * Asserts that a client reaches a URL or port through DNS, Service rules, NetworkPolicy and routes. With `.not`,
   * asserts that the connection certainly fails. An uncertain result throws in both cases. It must be awaited.
   * A pass of `.not` promises no more than one of `toIsolate`.
   *
   * @param from - `deploy/shop/web`, `pod/shop/web-0`, an address, or `''` for a client on the internet
   * @param to - a URL, `HOST:PORT` or `svc/shop/db:5432`
   */
  toReach(from: string, to: string, options?: ReachOptions): Promise<void>
  /**
   * Asserts that a client cannot reach the Pods of a Service or workload on any port, address, Ingress or
   * route. It throws, even with `.not`, if the manifests do not determine the result or lack either end.
   *
   * A pass means that the protections written in your files deny this client on the paths that Kubewire follows:
   * Services, Ingresses, routes and NetworkPolicies. It does not prove that the site is unreachable. Kubewire trusts that
   * your controller and cloud are the ones that these settings are for, that they apply them unchanged, and that your
   * login service refuses strangers. It does not follow unrendered charts, operators, tunnels, routers or cloud
   * resources. It does not check what you list under `private` or `reviewed`.
   *
   * @param from - as for `toReach`
   * @param to - `svc/shop/db` or `sts/shop/db`
   */
  toIsolate(from: string, to: string): void
  /**
   * Asserts that a URL denies a client without a password, a session or a client certificate. It throws, even with
   * `.not`, if the manifests do not determine the result. If the Ingress has the annotation `satisfy: any`, an allowed
   * address needs no login, so give the client's address as `options.from`. A pass promises no more than one of
   * `toIsolate`.
   */
  toRequireLogin(url: string, options?: LoginOptions): void
}

declare module 'vitest' {
  // The type parameters are omitted, because they differ between versions of vitest.
  interface Matchers extends ReachMatchers {}
}

expect.extend({ toReach, toIsolate, toRequireLogin })
