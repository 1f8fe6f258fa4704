// Substitutes `${name}` variables in rendered manifests, as a Flux Kustomization's `postBuild` does, and finds those
// that remain. It runs on the text of each file, chart or kustomization before that is decoded.
// Source: the API reference of kustomize.toolkit.fluxcd.io/v1, and `SubstituteVariables` of fluxcd/pkg.

import { parseYamlOrKeepText } from '@kubewire/analysis/internal'
import { deepEqual } from '@kubewire/kube-model'
import { printYaml } from '@kubewire/kube-model/manifest'
import { fieldsOf, isEmpty } from '../fields.ts'
import { isMapping } from '../schema.ts'
import type { Release } from './release.ts'

/**
 * Applies Flux's `${name}` substitution to each YAML document that lacks the label or annotation
 * `kustomize.toolkit.fluxcd.io/substitute: disabled`. A variable without a value or default is left in place, so that
 * it is not mistaken for an empty string.
 *
 * @param fluxVariables - the Kustomization's variables, or `undefined` if it does not substitute
 * @param userVariables - the user's variables, which also apply where no Kustomization substitutes
 */
export function substituteVariables(
  text: string,
  fluxVariables: Release['variables'],
  userVariables: Release['variables'] = {},
): string {
  if (fluxVariables === undefined && isEmpty(userVariables)) return text
  const allVariables = { ...userVariables, ...fluxVariables }
  const expand = (expression: string): string | undefined => {
    const [, name = '', operation = ''] = /^(\w+)(.*)$/.exec(expression) ?? []
    const value = Object.hasOwn(allVariables, name) ? String(allVariables[name]) : undefined
    if (fluxVariables !== undefined) return expandVariable(value?.replaceAll('\n', ''), operation)
    // Where Flux does not substitute, only the user's variables are replaced, and defaults do not apply.
    return value === undefined ? undefined : expandVariable(value, operation)
  }
  const replace = (document: string): string =>
    replaceExpressions(document, expand, fluxVariables === undefined ? '$$' : '$')
  const substitute = fluxVariables === undefined ? replace : (document: string) => replaceAsFlux(document, replace)
  const disablesSubstitution = /^ {2,4}kustomize\.toolkit\.fluxcd\.io\/substitute: *["']?disabled/m
  return text
    .split(/^(?=---)/m)
    .map((document) => (disablesSubstitution.test(document) ? document : substitute(document)))
    .join('')
}

/** Returns the substitution for a release's output. What Flux has `escaped` in the release's values stays literal. */
export function createSubstitution(
  { variables, helm }: Release,
  userVariables: Release['variables'],
  escaped: ReadonlySet<string>,
): (text: string) => string {
  const applied = Object.entries(userVariables ?? {}).filter(
    ([name]) => !escaped.has(name) || !helm?.values.some((text) => text.includes(`\${${name}`)),
  )
  return (text) => substituteVariables(text, variables, Object.fromEntries(applied))
}

/**
 * Replaces each `${…}` for which `expand` returns a text, the innermost first. Outside of them, Flux's escape `$$`
 * becomes `escaped`, so `$${name}` is no variable.
 */
function replaceExpressions(text: string, expand: (expression: string) => string | undefined, escaped: string): string {
  if (!text.includes('$')) return text
  // The text before each `${` that is still open.
  const outer: string[] = []
  let current = ''
  for (const [token] of text.matchAll(/\$\$\{?|\$\{|[$}\n]|[^$}\n]+/g)) {
    if (token.startsWith('$$') && outer.length === 0) current += escaped + token.slice(2)
    else if (token.endsWith('${')) {
      outer.push(current + token.slice(0, -2))
      current = ''
    } else if (token === '}' && outer.length > 0) current = `${outer.pop()}${expand(current) ?? `\${${current}}`}`
    else if (token === '\n' && outer.length > 0)
      current = `${outer.splice(0).reduce((all, part) => `${all}\${${part}`)}\${${current}\n`
    else current += token
  }
  return [...outer, current].join('${')
}

/** Returns the names of the variables that a text escapes as `$${name}`. */
export const findEscapedVariables = (text: string): readonly string[] =>
  [...text.matchAll(/\$\$\{(\w+)/g)].map(([, name = '']) => name)

/** Matches a string that Go's YAML library prints with quotes or as a block, although it has a variable. */
const needsQuotes = /^[\s#,[\]{}&*!|>'"%@`]|^[-?:] |: | #|[:\s]$|\n/

/**
 * Flux prints an object again before it replaces variables, which drops the quotes that a string does not need. So
 * `port: "${PORT}"` can become a number. The document's own layout is kept if it gives the same object, so that line
 * numbers stay right.
 */
function replaceAsFlux(document: string, replace: (text: string) => string): string {
  const inPlace = replace(document)
  const object = inPlace === document ? undefined : parseYamlOrKeepText(document)
  if (!isMapping(object)) return inPlace
  let isValid = true
  const replaceIn = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(replaceIn)
    if (isMapping(value))
      return Object.fromEntries(Object.entries(value).map(([key, inner]) => [replace(key), replaceIn(inner)]))
    if (typeof value !== 'string') return value
    const text = replace(value)
    if (text === value || needsQuotes.test(value)) return text
    const parsed = parseYamlOrKeepText(`value: ${text}`)
    isValid &&= isMapping(parsed)
    return fieldsOf(parsed)['value']
  }
  const expected = replaceIn(object)
  const unquoted = replace(document.replaceAll(/(["'])([^"'\s]*\$\{[^"'\s]*)\1/g, '$2'))
  // Flux fails too, and decoding reports the line.
  if (!isValid) return unquoted
  const sameLayout = [inPlace, unquoted].find((text) => deepEqual(parseYamlOrKeepText(text), expected))
  if (sameLayout !== undefined) return sameLayout
  const printed = `---\n${printYaml(expected)}`
  return printed + '\n'.repeat(Math.max(0, document.split('\n').length - printed.split('\n').length))
}

/**
 * Evaluates the `operation` that follows the name in `${name…}`: a default (`:=text` or `:-text`), a substring
 * (`:start:length`) or a replacement (`/from/to`, or `//from/to` for all). Returns `undefined` for any other
 * operation, or if the variable has neither a value nor a default. An empty operation gives the value itself.
 */
function expandVariable(value: string | undefined, operation: string): string | undefined {
  const [, fallback] = /^:?[=-](.*)$/.exec(operation) ?? []
  if (fallback !== undefined) return value || fallback
  if (value === undefined || operation === '') return value
  const [, start, length] = /^:(\d+)(?::(\d+))?$/.exec(operation) ?? []
  if (start !== undefined) return value.slice(Number(start)).slice(0, Number(length ?? value.length))
  const [, isGlobal, from, to = ''] = /^\/(\/?)([^/#%\\$][^/\\$]*)\/([^/\\$]*)$/.exec(operation) ?? []
  if (from === undefined) return undefined
  return isGlobal ? value.replaceAll(from, to) : value.replace(from, to)
}

/** Returns the names of the `${…}` variables that remain in the networking objects of a rendered text. */
export function findUnresolvedVariables(text: string): readonly string[] {
  // Skip snippet annotations, which use the same syntax for nginx variables.
  const withoutSnippets = (key: string, value: unknown): unknown => (key.endsWith('-snippet') ? undefined : value)
  if (!text.includes('${')) return []
  const names: string[] = []
  for (const document of text.split(/^---/m)) {
    if (!document.includes('${') || !networkingKind.test(document)) continue
    const json = JSON.stringify(parseYamlOrKeepText(document), withoutSnippets)
    for (const [, name = ''] of json.matchAll(/(?<!\$)\$\{([A-Za-z_]\w*)/g)) names.push(name)
  }
  return names
}

const networkingKind = /^ {0,2}"?kind"?: *["']?(?:Service|Ingress|Gateway|\w+Route|NetworkPolicy)\b/m
