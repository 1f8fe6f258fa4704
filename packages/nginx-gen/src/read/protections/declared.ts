// Lists the protections that a version of an Ingress declares. It reads only the text of the annotations, so the version
// need not parse.

import type { Ingress } from '@kubewire/kube-model'
import { parseConfig } from '../../language/syntax/parse.ts'
import { cidrList, flag } from '../../language/values/values.ts'
import { whySnippetRejected } from '../annotations/snippet-check.ts'
import type { Settings } from '../config-map/registry.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import type { ExtendedOptions } from '../model/extended-options.ts'
import { protectsHosts } from './extension-hosts.ts'
import { checkSources, globalAuthSwitch, isAccessAnnotation } from './sources.ts'

/** A protection of whole hosts, and so also of other Ingresses' paths. */
export type HostProtection = 'client-certificates' | 'server-snippet' | 'extension'

export interface DeclaredProtection {
  /**
   * A key of `checks` or `mandatoryChecks` in `PathProtections`, or else an annotation's name. `nested` is a check in a
   * block of a snippet, such as a `location`.
   */
  readonly kind: string
  /** A *certain* protection rejects some requests. A *possible* one may be part of a check, or be turned off. */
  readonly isCertain: boolean
  /** For a check in a snippet, the name of its directive. */
  readonly directive?: string
  readonly ofHost?: HostProtection | undefined
  /** Whether the check applies to every request for the hosts. */
  readonly checksEveryRequest?: boolean
}

export interface ProtectionsContext {
  readonly settings: Settings
  readonly options: ControllerOptions & Partial<Pick<ExtendedOptions, 'extraFamilies'>>
}

type AnnotationTexts = ReadonlyMap<string, string>

/** An extension's annotation is listed as possible, because only its parsed value shows whether it protects. */
export function listDeclaredProtections(ingress: Ingress, context: ProtectionsContext): readonly DeclaredProtection[] {
  const { settings, options } = context
  const texts = annotationTextsOf(ingress, options)
  const possible = [...texts]
    .filter(([name, text]) => isAccessAnnotation(name, text, options.extraFamilies))
    .map(([kind]): DeclaredProtection => {
      // A disabled `server-snippet` never protected the host.
      const isOfHost = kind === 'server-snippet' && settings['allow-snippet-annotations']
      return { kind, isCertain: false, ofHost: isOfHost ? 'server-snippet' : undefined }
    })
  return [
    ...listExtensionHostProtections(texts, context),
    ...listClientCertificates(texts),
    ...listAccessChecks(texts, settings),
    ...listSnippetChecks('configuration-snippet', texts, context),
    ...listSnippetChecks('server-snippet', texts, context),
    ...possible,
  ]
}

/** Returns the trimmed values of the annotations that have the controller's prefix, by name without that prefix. */
export function annotationTextsOf({ metadata }: Ingress, { annotationsPrefix }: ControllerOptions): AnnotationTexts {
  const prefix = `${annotationsPrefix}/`
  const entries = Object.entries(metadata?.annotations ?? {}).filter(([key]) => key.startsWith(prefix))
  return new Map(entries.map(([key, text]) => [key.slice(prefix.length), text.trim()]))
}

function listExtensionHostProtections(
  texts: AnnotationTexts,
  { options: { extraFamilies = [] } }: ProtectionsContext,
): readonly DeclaredProtection[] {
  return extraFamilies
    .flatMap(({ annotations }) => annotations.filter(protectsHosts))
    .flatMap(({ names }) => names.filter((name) => Boolean(texts.get(name))))
    .map((kind) => ({ kind, isCertain: false, ofHost: 'extension' }))
}

function listClientCertificates(texts: AnnotationTexts): readonly DeclaredProtection[] {
  if (!texts.has('auth-tls-secret')) return []
  const isOptional = /^(?:off|optional|optional_no_ca)$/.test(texts.get('auth-tls-verify-client') ?? '')
  const isCertain = texts.get('auth-tls-secret') !== '' && (!isOptional || Boolean(texts.get('auth-tls-match-cn')))
  return [{ kind: 'certificate', isCertain, ofHost: 'client-certificates', checksEveryRequest: isCertain }]
}

function listAccessChecks(texts: AnnotationTexts, settings: Settings): readonly DeclaredProtection[] {
  return checkSources.flatMap(({ kind, annotations, setting }) => {
    const own = annotations.map((name) => texts.get(name)).find(Boolean)
    if (own !== undefined)
      return { kind, isCertain: kind !== 'allowlist' || cidrList.parse(own)?.includes('0.0.0.0/0') !== true }
    // An empty list of ranges denies every request.
    if (kind.endsWith('list') && texts.has(annotations[0] ?? '')) return { kind, isCertain: true }
    // The Ingress that would get the requests instead inherits the same deny list.
    if (setting === undefined || kind === 'denylist' || settings[setting].length === 0) return []
    if (kind === 'external' && flag.parse(texts.get(globalAuthSwitch) ?? '') === false) return []
    return { kind, isCertain: !settings[setting].includes('0.0.0.0/0') }
  })
}

function listSnippetChecks(
  name: 'configuration-snippet' | 'server-snippet',
  texts: AnnotationTexts,
  { settings, options }: ProtectionsContext,
): readonly DeclaredProtection[] {
  const text = texts.get(name) ?? ''
  const checks = text === '' ? [] : findChecksInText(text)
  if (checks.length === 0) return []
  const isEnabled = settings['allow-snippet-annotations'] && settings['annotations-risk-level'] === 'Critical'
  // In a dropped snippet, a check may only seem to be nested, because a brace is missing.
  const isDropped = !isEnabled || whySnippetRejected(text, options.allowsUnsafeSnippets ?? false) !== undefined
  return checks.map(({ directive, scope }) => {
    if (scope === 'nested') return { kind: 'nested', directive, isCertain: isDropped }
    const check = { kind: directive === 'return' ? 'return' : 'snippet', directive, isCertain: true }
    const checksEveryRequest = name === 'server-snippet' && isEnabled && scope === 'top'
    return checksEveryRequest ? { ...check, ofHost: 'server-snippet', checksEveryRequest } : check
  })
}

type Scope = 'top' | 'if' | 'nested'

/** Matches a comment, a string, a delimiter, or a word. */
const tokenPattern = /#.*|"(?:\\[\s\S]|[^"\\])*"|'(?:\\[\s\S]|[^'\\])*'|[;{}]|(?:\$\{\w+\}|[^\s;{}])+/g

/**
 * Finds `deny`, `auth_basic`, `auth_request` and `return` 401 or 403 word by word. To a parser, a missing semicolon
 * would make them the arguments of the previous directive.
 */
export function findChecksInText(text: string): readonly { readonly directive: string; readonly scope: Scope }[] {
  // A missing quote would hide the following lines.
  const parts = parseConfig(text).problems.length > 0 ? text.split('\n') : [text]
  const tokens = parts.flatMap((part) => part.match(tokenPattern) ?? []).filter((token) => !token.startsWith('#'))
  const checks = []
  const blocks: Scope[] = []
  let scope: Scope = 'top'
  for (const [at, token] of tokens.entries()) {
    if (token === '{') blocks.push(scope === 'top' ? 'nested' : scope)
    else if (token === '}') blocks.pop()
    if (/^[;{}]$/.test(token)) scope = blocks.at(-1) ?? 'top'
    else if (token === 'location' || token === 'limit_except') scope = 'nested'
    else if (scope === 'top' && /^if(?:\(|$)/.test(token)) scope = 'if'
    const directive = checkAt(tokens, at)
    if (directive !== undefined) checks.push({ directive, scope })
  }
  return checks
}

/** Returns the name of the directive if this token starts a check. */
function checkAt(tokens: readonly string[], at: number): string | undefined {
  const directive = /^(?:deny|auth_basic|auth_request|return)(?=:?$)/.exec(tokens[at] ?? '')?.[0]
  const argument = (tokens[at + 1] ?? '').replaceAll(/["']/g, '')
  if (directive === 'return') return /^40[13]\b/.test(argument) ? directive : undefined
  // The word may also be a value, as `deny` is for X-Frame-Options.
  const hasArgument = directive === 'deny' ? /^all$|^\d|:/.test(argument) : !/^(?:[;}]|always|)$/.test(argument)
  const isValue = !hasArgument && !/^[;{}]$/.test(tokens[at - 1] ?? ';')
  return isValue || argument === 'off' ? undefined : directive
}
