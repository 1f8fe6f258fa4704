// configuration-snippet, server-snippet, stream-snippet: raw nginx configuration of tenants. Off by default; read only
// where the administrator allows them and accepts the critical risk. They are parsed before they are written: what is
// not balanced, or names a directive that reaches beyond its place, refuses the Ingress.

import { snippetNode } from '../../language/syntax/set-misc.ts'
import { snippet } from '../../language/values/values.ts'
import { at, defineAnnotation, type ResolveContext } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { checkSnippet, snippetDifference } from './snippet-check.ts'

/** Raw texts of an Ingress that are in force. */
export interface Snippets {
  readonly location: string | undefined
  readonly server: string | undefined
  readonly stream: string | undefined
}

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

/** See the file header. */
export const snippets: BuiltInFamily<Snippets> = {
  name: 'snippets',
  annotations: [configurationSnippet, serverSnippet, streamSnippet],
  gatewayApi: 'no equivalent: replace it with a filter or policy',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context) => ({
    location: allowed(configurationSnippet, read(configurationSnippet), context),
    server: allowed(serverSnippet, read(serverSnippet), context),
    stream: allowed(streamSnippet, read(streamSnippet), context),
  }),
  render: ({ location }) => (location === undefined ? [] : [at('snippet', snippetNode(location))]),
}

/** The text if snippets are allowed and it is harmless beyond its own block. */
export function allowed(
  annotation: Parameters<ResolveContext['warn']>[0],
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
  const finding = checkSnippet(text, context.options.allowsUnsafeSnippets ?? false)
  if (finding === undefined) return text
  context.refuse(annotation, finding)
  return undefined
}
