// Parses and renders the annotations `configuration-snippet`, `server-snippet` and `stream-snippet`, which contain raw
// nginx configuration. They are off by default: the ConfigMap must allow snippets and the risk level `Critical`. If
// they are allowed, a snippet that does not parse or has a forbidden directive causes its Ingress to be rejected.

import { renderUserSnippet } from '../../language/syntax/set-misc.ts'
import { snippet } from '../../language/values/values.ts'
import { type Annotation, defineAnnotation, type ResolveContext } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at } from '../model/placed-output.ts'
import { snippetDifference, whySnippetRejected } from './snippet-check.ts'

/** The accepted snippets of an Ingress, by nginx context. */
export interface Snippets {
  readonly location: string | undefined
  readonly server: string | undefined
  readonly stream: string | undefined
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `refuse` the whole Ingress.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `protective`: the annotation restricts access.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation. So is `difference`, which says how the behaviour differs from ingress-nginx.
const common = { group: 'other', risk: 'Critical', value: snippet, invalid: 'refuse', fallback: 'nothing' } as const

const configurationSnippet = defineAnnotation({
  ...common,
  names: ['configuration-snippet'],
  access: 'not-simulated',
  protective: true,
  scope: 'location',
  summary: 'raw configuration of the locations',
  tier: 2,
  difference: snippetDifference,
})

const serverSnippet = defineAnnotation({
  ...common,
  names: ['server-snippet'],
  access: 'not-simulated',
  protective: true,
  scope: 'ingress',
  summary: 'raw configuration of the host',
  tier: 2,
  difference: snippetDifference,
})

const streamSnippet = defineAnnotation({
  ...common,
  names: ['stream-snippet'],
  access: 'not-simulated',
  scope: 'ingress',
  summary: 'raw configuration of the stream block',
  tier: 3,
  difference: snippetDifference,
})

/**
 * The three annotations as one family (group of related annotations). `resolve` reads and checks them. `render` emits
 * only the location snippet; the code that renders the `server` and `stream` blocks emits the other two.
 */
export const snippets: BuiltInFamily<Snippets> = {
  name: 'snippets',
  annotations: [configurationSnippet, serverSnippet, streamSnippet],
  gatewayApi: 'no equivalent: replace it with a filter or policy',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context) => ({
    location: validateSnippet(configurationSnippet, read(configurationSnippet), context),
    server: validateSnippet(serverSnippet, read(serverSnippet), context),
    stream: validateSnippet(streamSnippet, read(streamSnippet), context),
  }),
  render: ({ location }) => (location === undefined ? [] : [at('snippet', renderUserSnippet(location))]),
}

/**
 * Returns a snippet's text if it may be used. Otherwise returns `undefined`, after warning that snippets are disabled
 * or rejecting the Ingress for an unsafe snippet.
 */
export function validateSnippet(
  annotation: Annotation<unknown>,
  text: string | undefined,
  context: ResolveContext,
): string | undefined {
  if (text === undefined) return undefined
  if (!context.settings['allow-snippet-annotations']) {
    context.warn(
      annotation,
      'snippets are disabled (allow-snippet-annotations in the ConfigMap)',
      'the snippet is ignored',
    )
    return undefined
  }
  const reason = whySnippetRejected(text, context.options.allowsUnsafeSnippets ?? false)
  if (reason === undefined) return text
  const isUnsafe = whySnippetRejected(text, true) === undefined
  context.refuse(annotation, isUnsafe ? { message: reason, reason: 'UnsafeDirective' } : reason)
  return undefined
}
