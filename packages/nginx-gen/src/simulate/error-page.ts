// Selects the `error_page` for a response, and computes the status of the page.
// Source: nginx ngx_http_special_response.c.

import { effectiveDirectives, type SourceNode } from './source-tree.ts'
import type { RequestOutcome } from './trace.ts'

export const redirectStatuses: readonly number[] = [301, 302, 303, 307, 308]

export interface ErrorPage {
  readonly node: SourceNode
  readonly errorStatus: number
  /** A named location, a URI or a URL. */
  readonly target: string
  /** The status with which the page is sent, or `undefined` if the page chooses it. */
  readonly status: number | undefined
  /** The status of the redirect, if `target` is a URL. */
  readonly redirectStatus: number
}

export function findErrorPage(
  levels: readonly (readonly SourceNode[])[],
  outcome: RequestOutcome,
): ErrorPage | undefined {
  if (outcome.kind !== 'answer' || !isSpecialResponse(outcome)) return undefined
  const node = effectiveDirectives(levels, 'error_page').find(({ args }) =>
    args.slice(0, -1).includes(String(outcome.status)),
  )
  if (node === undefined) return undefined
  const override = node.args.find((arg) => arg.startsWith('='))
  const code = Number(override?.slice(1))
  return {
    node,
    errorStatus: outcome.status,
    target: node.args.at(-1) ?? '',
    status: override === undefined ? outcome.status : code || undefined,
    redirectStatus: redirectStatuses.includes(code) ? code : 302,
  }
}

/** Gives the page its status. A page that itself fails or redirects keeps its own. */
export function withPageStatus({ status }: ErrorPage, outcome: RequestOutcome): RequestOutcome {
  const isPage = outcome.kind === 'proxy' || (outcome.kind === 'answer' && !isSpecialResponse(outcome))
  return isPage && status !== undefined ? { ...outcome, status } : outcome
}

/** Reports whether nginx generates the body, which it does not after `return CODE TEXT`. */
function isSpecialResponse({ status, body }: Extract<RequestOutcome, { kind: 'answer' }>): boolean {
  return status >= 300 && !body
}
