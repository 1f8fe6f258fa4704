// The matchers of all packages, for jest's `expect` and without any `expect`.

import { AssertionError } from 'node:assert'
import { dnsMatchers } from '@kubewire/dns-core/testing'
import { packetMatchers } from '@kubewire/iptables-gen/testing'
import type { MatchResult } from '@kubewire/kube-model/internal'
import { requestMatchers } from '@kubewire/nginx-gen/testing'
import type { ClusterUnderTest } from './load-cluster.ts'
import { toIsolate, toReach, toRequireLogin } from './match-reach.ts'

/** All matchers, for jest: `expect.extend(matchers)`. */
export const matchers: typeof dnsMatchers &
  typeof packetMatchers &
  typeof requestMatchers & {
    readonly toReach: typeof toReach
    readonly toIsolate: typeof toIsolate
    readonly toRequireLogin: typeof toRequireLogin
  } = {
  toReach,
  toIsolate,
  toRequireLogin,
  ...dnsMatchers,
  ...packetMatchers,
  ...requestMatchers,
}

/** The matchers as methods that throw. Those that return a promise must be awaited. */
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
  return { ...assertions(cluster, true), not: assertions(cluster, false) }
}

function assertions(cluster: ClusterUnderTest, expected: boolean): Assertions {
  const entries = Object.entries(matchers).map(([name, matcher]) => {
    const assert = (...args: readonly unknown[]): unknown => {
      const check = ({ pass, message }: MatchResult): void => {
        if (pass !== expected) throw new AssertionError({ message: message(), stackStartFn: assert })
      }
      const result = (matcher as (...all: readonly unknown[]) => MatchResult | Promise<MatchResult>)(cluster, ...args)
      return 'then' in result ? result.then(check) : check(result)
    }
    return [name, assert]
  })
  return Object.fromEntries(entries) as Assertions
}
