// Vitest matchers for requests. Importing this file adds them: `import '@kubewire/nginx-gen/testing/vitest'`.

import { expect } from 'vitest'
import type { SimulatedRequest } from '../simulate/request.ts'
import { requestMatchers } from './match-request.ts'
import type { ExpectedAnswer } from './request-row.ts'

/** What the matchers look like on `expect(…)`. */
export interface RequestMatchers {
  /**
   * Asserts what `ingressOf(objects)` does with a request. Of weighted backends and canaries, any may match.
   * A malformed argument or an unknown Service throws, under `.not` too.
   *
   * @param answer - `svc/shop/tea[:PORT]` or `backend shop/tea`, optionally followed by the path that the backend sees;
   * a status such as `404`; a redirect such as `301 https://…`; or `refused`
   * @example
   * expect(front).toServe('https://shop.example.org/tea/cups', 'svc/shop/tea:80 /cups')
   * expect(front).toServe('http://shop.example.org/', '308 https://shop.example.org/')
   */
  toServe(request: string | SimulatedRequest, answer: ExpectedAnswer): void
}

declare module 'vitest' {
  // biome-ignore lint/suspicious/noExplicitAny: the declaration that this one is merged with
  interface Matchers<T = any> extends RequestMatchers {}
}

expect.extend(requestMatchers)
