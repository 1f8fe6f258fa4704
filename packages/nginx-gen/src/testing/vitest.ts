// Registers the `toServe` matcher with Vitest as a side effect: `import '@kubewire/nginx-gen/testing/vitest'`.

import { expect } from 'vitest'
import type { SimulatedRequest } from '../simulate/request.ts'
import { requestMatchers } from './match-request.ts'
import type { ExpectedAnswer } from './request-row.ts'

/** The matchers that this module adds to `expect(…)`. */
export interface RequestMatchers {
  /**
   * Asserts how nginx would serve a request. The subject, `front` in the example, is the result of
   * `ingressOf(objects)`, which simulates the controller for these Kubernetes objects. With weighted backends or a
   * canary, the assertion passes if any one of them matches. A malformed argument or an unknown Service throws, even
   * under `.not`.
   *
   * @param answer - a Service, as `svc/shop/tea[:PORT]` or `backend shop/tea`, optionally followed by the path it gets;
   * a status such as `404`; a redirect such as `301 https://…`; or `refused`
   * @example
   * expect(front).toServe('https://shop.example.org/tea/cups', 'svc/shop/tea:80 /cups')
   * expect(front).toServe('http://shop.example.org/', '308 https://shop.example.org/')
   */
  toServe(request: string | SimulatedRequest, answer: ExpectedAnswer): void
}

declare module 'vitest' {
  // The type parameters are omitted, because they differ between versions of vitest.
  interface Matchers extends RequestMatchers {}
}

expect.extend(requestMatchers)
