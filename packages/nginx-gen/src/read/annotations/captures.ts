// Named capture groups. nginx makes each a variable for all servers, which replaces a built-in one such as
// `$cookie_session`. So a tenant's group gets a name of ours, and the references of its Ingress follow.

import type { Ingress } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { namedGroups } from '../../language/syntax/snippet.ts'
import type { ResolveContext } from '../model/annotation.ts'

/** Lower-case names of the groups in the paths and annotations of an Ingress. Snippets name their own variables. */
export function captureNames({ spec, metadata }: Ingress, prefix: string): ReadonlySet<string> {
  const paths = (spec?.rules ?? []).flatMap(({ http }) => (http?.paths ?? []).map(({ path }) => path ?? ''))
  const texts = Object.entries(metadata?.annotations ?? {}).flatMap(([key, text]) =>
    key.startsWith(`${prefix}/`) && !key.endsWith('-snippet') ? text : [],
  )
  return new Set([...paths, ...texts].filter((text) => text.includes('(?')).flatMap(namedGroups))
}

/** The variable of a group. PCRE allows 32 characters. */
export function captureVariable(name: string): string {
  return `capture_${hashText(name.toLowerCase()).slice(0, 16)}`
}

/**
 * What stands before the name of a group: a definition, a back reference, a call, a condition or a variable. The regex
 * is not parsed, so no comment or quoting can hide a definition.
 */
const named = /(\(\?(?:P?<|'|P[=>]|&|\((?:R&|[<'])?)|\\[kg][<'{]|\$\{?|\bngx\.var\.)(\w+)/g

/** The text with our names for these groups. */
export function withCaptureVariables(text: string, names: ReadonlySet<string>): string {
  if (names.size === 0) return text
  return text.replaceAll(named, (whole, before: string, name: string) =>
    names.has(name.toLowerCase()) ? before + captureVariable(name) : whole,
  )
}

/** A path regex as nginx.conf may have it. */
export function privatePattern(pattern: string): string {
  return withCaptureVariables(pattern, new Set(namedGroups(pattern)))
}

/** The regex with numbered groups in place of named ones. It no longer compiles if it refers to a name. */
export function withoutCaptureNames(pattern: string): string {
  return pattern.replaceAll(/\\.|\(\?(?:P?<\w+>|'\w+')/g, (found) => (found.startsWith('(') ? '(' : found))
}

/** The entries of a ConfigMap that an Ingress names, with its references to capture groups. */
export function entriesWithCaptures(
  data: { readonly [key: string]: string },
  { ingress = {}, options }: ResolveContext,
): [key: string, value: string][] {
  const names = captureNames(ingress, options.annotationsPrefix)
  return Object.entries(data).map(([key, text]) => [key, withCaptureVariables(text, names)])
}
