// The result that a DNS plugin returns for a query, and helpers to build and transform it. A plugin does not write to
// the client as it does in CoreDNS (plugin/plugin.go). It returns an `Outcome`, and the server sends the response.

import type { Reply } from './reply.ts'

/**
 * What a plugin does with a query:
 *
 * - `reply` sends a response.
 * - `next` calls the next plugin.
 * - `fail` sends an empty response with the error code `rcode`. `error` is only logged, and `unreached` lists the
 *   upstreams that did not answer, for diagnostics. The fields picked from `Reply` set the RD flag, the EDNS UDP size
 *   and the echoed EDNS options of that response.
 * - `drop` sends nothing.
 * - `stream` sends the messages of a zone transfer.
 */
export type Outcome =
  | { readonly kind: 'reply'; readonly reply: Reply }
  | { readonly kind: 'next' }
  | ({
      readonly kind: 'fail'
      readonly rcode: number
      readonly error?: string
      readonly unreached?: readonly string[]
    } & Pick<Reply, 'recursionDesired' | 'udpSize' | 'repeatedOptions'>)
  | { readonly kind: 'drop' }
  | { readonly kind: 'stream'; readonly replies: readonly Reply[] }

/** A value, or a promise of it if a plugin has to wait for I/O. */
export type Eventually<T> = T | Promise<T>

/** The outcome that passes the query to the next plugin. */
export const next: Outcome = Object.freeze({ kind: 'next' })

/** The outcome that sends no response. */
export const drop: Outcome = Object.freeze({ kind: 'drop' })

/** Returns the outcome that sends `reply`. */
export function replied(reply: Reply): Outcome {
  return { kind: 'reply', reply }
}

/** Returns the outcome that sends an empty response with an error code. `error` is only logged. */
export function failed(rcode: number, error?: string): Outcome {
  return error === undefined ? { kind: 'fail', rcode } : { kind: 'fail', rcode, error }
}

/**
 * Like `Promise.then`, but calls `then` immediately for a plain value, so that a chain without I/O stays synchronous.
 */
export function whenReady<T, R>(value: Eventually<T>, then: (value: T) => Eventually<R>): Eventually<R> {
  return value instanceof Promise ? value.then(then) : then(value)
}

/** Applies `edit` to the reply of a `reply` outcome. Other outcomes are returned unchanged. */
export function editReply(outcome: Eventually<Outcome>, edit: (reply: Reply) => Reply): Eventually<Outcome> {
  return whenReady(outcome, (value) => (value.kind === 'reply' ? replied(edit(value.reply)) : value))
}
