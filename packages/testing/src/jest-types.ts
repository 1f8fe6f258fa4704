// Declares the types of the matchers that `expect.extend(matchers)` adds under jest. The declarations compile whether
// or not jest or vitest is installed. The matchers check a cluster that `loadCluster` simulates from manifests. Their
// arguments name objects as `KIND/NAMESPACE/NAME`, such as `deploy/shop/web`.

import type { ExpectedReply } from '@kubewire/dns-core/cases'
import type { SimulatedRequest } from '@kubewire/nginx-gen'
import type { ExpectedAnswer } from '@kubewire/nginx-gen/testing'
import type { Assertions } from './assertions.ts'
import type { LoginOptions, ReachOptions } from './match-reach.ts'

declare global {
  namespace jest {
    // A user's project may declare these methods too. TypeScript merges such duplicates into overloads, whereas
    // inherited methods could conflict with them, so they are listed here instead of inherited from `Assertions`.
    // vitest extends this interface, so each signature must equal the one that is declared for vitest.
    interface Matchers<R> {
      /**
       * Asserts the reply of cluster DNS to the query `NAME. TYPE`. It must be awaited.
       *
       * @param expected - the object whose addresses are the answer, such as `svc/shop/api`; `NXDOMAIN`; or the records
       */
      toAnswer(question: string, expected: string | readonly string[] | ExpectedReply): Promise<void>
      /**
       * Asserts where kube-proxy's rules send a new connection. NetworkPolicies are ignored.
       *
       * @param from - `deploy/shop/web`, `pod/shop/web-0`, an address or `node`
       * @param to - `svc/shop/api:80` or `10.96.4.4:80`, optionally followed by `/udp` or `/sctp`
       * @param landsOn - all targets, such as `deploy/shop/api:8080`; or `rejected`, `dropped` or `untouched` (no DNAT)
       * @param options.isSourceRewritten - if set, also asserts whether the connection is masqueraded (SNAT)
       */
      toDeliver(from: string, to: string, landsOn: string, options?: { readonly isSourceRewritten?: boolean }): void
      /**
       * Asserts what the ingress controller does with `[METHOD] URL`.
       *
       * @param answer - `svc/shop/api:80`, optionally followed by the path it gets; `404`; `308 https://…`; `refused`
       */
      toServe(request: string | SimulatedRequest, answer: ExpectedAnswer): void
      /**
       * Asserts that a client reaches a destination; with `.not`, that it certainly fails. It must be awaited.
       *
       * @param from - `deploy/shop/web`, `pod/shop/web-0`, an address, or `''` for the internet
       * @param to - a URL, `HOST:PORT` or `svc/shop/db:5432`
       */
      toReach(from: string, to: string, options?: ReachOptions): Promise<void>
      /**
       * Asserts that a client cannot reach a Service or workload on any port or route.
       *
       * A pass means that the protections in the files deny this client, under the premises and assumptions of
       * docs/reference/assumptions.md. A Pod that forwards requests, such as a tunnel, is a client of its own.
       *
       * @param from - as for `toReach`
       * @param to - `svc/shop/db` or `sts/shop/db`
       */
      toIsolate(from: string, to: string): void
      /** Asserts that a URL denies a client without a password, session or client certificate. */
      toRequireLogin(url: string, options?: LoginOptions): void
    }
  }
}

// The `expect` of @jest/globals takes its types from the module `expect`, so the matchers are declared there too. If
// that module is not installed, TypeScript rejects the declaration in a source file, but not in the published .d.ts.
// biome-ignore lint/suspicious/noTsIgnore: it is an error only where the module is not installed
// @ts-ignore
declare module 'expect' {
  interface Matchers<R> extends Assertions {}
}
