// Renames the named capture groups in the regexes of an Ingress. nginx turns each named group into a variable for all
// servers, which would shadow a built-in one such as `$cookie_session` for other tenants. So every group gets a
// generated name, and references in the same Ingress are rewritten to match.

import type { Ingress } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { captureGroupNames } from '../../language/syntax/snippet.ts'
import type { ResolveContext } from '../model/annotation.ts'

/**
 * Returns the lower-case names of the groups in the paths and annotations of an Ingress. `prefix` is the annotation
 * prefix, such as `nginx.ingress.kubernetes.io`. Snippets are skipped: they may define any variable anyway, so renaming
 * their groups would protect nothing.
 */
export function listCaptureGroups({ spec, metadata }: Ingress, prefix: string): ReadonlySet<string> {
  const paths = (spec?.rules ?? []).flatMap(({ http }) => (http?.paths ?? []).map(({ path }) => path ?? ''))
  const texts = Object.entries(metadata?.annotations ?? {})
    .filter(([key]) => key.startsWith(`${prefix}/`) && !key.endsWith('-snippet'))
    .map(([, text]) => text)
  return new Set([...paths, ...texts].filter((text) => text.includes('(?')).flatMap(captureGroupNames))
}

/** Returns the generated name of a group. It is a hash, because PCRE limits names to 32 characters. */
export function generatedGroupName(name: string): string {
  return `capture_${hashText(name.toLowerCase()).slice(0, 16)}`
}

/**
 * Captures the syntax before a name, and then the name `n`, in:
 *
 * - a definition: `(?<n>`, `(?P<n>`, `(?'n'`
 * - a back reference or subroutine call: `(?P=n)`, `(?P>n)`, `(?&n)`, `\k<n>`, `\g{n}`
 * - a condition: `(?(n)`, `(?(<n>)`, `(?(R&n)`
 * - an nginx variable: `$n`, `${n}`, or `ngx.var.n` in Lua
 *
 * This is a plain text search, so a regex comment or quoting cannot hide a definition.
 */
const nameInContext = /(\(\?(?:P?<|'|P[=>]|&|\((?:R&|[<'])?)|\\[kg][<'{]|\$\{?|\bngx\.var\.)(\w+)/g

/** Replaces the definitions of, and references to, the groups in `names` with their generated names. */
export function renameCaptureGroups(text: string, names: ReadonlySet<string>): string {
  if (names.size === 0) return text
  return text.replaceAll(nameInContext, (whole, before: string, name: string) =>
    names.has(name.toLowerCase()) ? before + generatedGroupName(name) : whole,
  )
}

/** Returns a path regex with generated group names, which makes it safe to write to nginx.conf. */
export function withGeneratedGroupNames(pattern: string): string {
  return renameCaptureGroups(pattern, new Set(captureGroupNames(pattern)))
}

/**
 * Turns the named groups of a regex into numbered ones. The result does not compile if the regex refers to a group by
 * name.
 */
export function withoutCaptureNames(pattern: string): string {
  // The first alternative skips an escaped character, so that `\(` is not taken for a group.
  return pattern.replaceAll(/\\.|\(\?(?:P?<\w+>|'\w+')/g, (found) => (found.startsWith('(') ? '(' : found))
}

/**
 * Returns the entries of a ConfigMap that an Ingress refers to, with references to the Ingress's capture groups
 * renamed.
 */
export function entriesWithRenamedCaptures(
  data: { readonly [key: string]: string },
  { ingress = {}, options }: ResolveContext,
): [key: string, value: string][] {
  const names = listCaptureGroups(ingress, options.annotationsPrefix)
  return Object.entries(data).map(([key, text]) => [key, renameCaptureGroups(text, names)])
}
