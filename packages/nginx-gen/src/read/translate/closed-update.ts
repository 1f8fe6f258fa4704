// Builds the closed version of an update that has a last good version. It closes only the paths of the Ingress. The
// hosts keep that version's settings, because other Ingresses on them depend on those.

import type { Ingress } from '@kubewire/kube-model'
import { byteLength } from '../../language/syntax/byte-length.ts'
import { flattenDirectives, snippetDirectives } from '../../language/syntax/snippet.ts'
import { flag, splitList } from '../../language/values/values.ts'
import { isCanary } from '../annotations/canary.ts'
import { aliasPatterns } from '../claims/name-pattern.ts'
import {
  annotationTextsOf,
  findChecksInText,
  type HostProtection,
  listDeclaredProtections,
} from '../protections/declared.ts'
import {
  buildClosedVersionIfProtected,
  type ClosedMarker,
  type ClosingMode,
  closedMarker,
  closedRules,
  hostProtectionOf,
  pathKeyOf,
  usesRegexPaths,
} from './closed-version.ts'
import type { ReadContext } from './drafts.ts'
import { whyIngressTooLarge } from './expanded-size.ts'
import type { TranslationBase } from './model-parts.ts'
import { hostOf } from './rule-parts.ts'

/** Matches the names of the annotations that affect a whole host. */
export const hostAnnotationPattern: RegExp =
  /^(?:server-|auth-tls-|proxy-ssl-|ssl-(?:ciphers|prefer-server-ciphers|passthrough)$|from-to-www-redirect$|app-root$)/

type Rules = NonNullable<NonNullable<Ingress['spec']>['rules']>

/** Returns `undefined` if `current` is a canary or has no access rules. */
export function buildClosedUpdate(
  current: Ingress,
  lastGood: Ingress,
  base: TranslationBase,
  mode: ClosingMode,
): Ingress | undefined {
  const { context } = base
  const closedVersion = buildClosedVersionIfProtected(current, context, mode)
  if (closedVersion === undefined) return undefined
  // A canary gives its hosts no settings.
  const previous = isCanary(lastGood, context.options.annotationsPrefix) ? {} : lastGood
  const currentRules = closedVersion.spec?.rules ?? []
  const usesRegex = usesRegexPaths(current, context)
  const previousRules = closedRules(previous, context, 'whole', usesRegex)
  // A plain path would match more requests as a regex. With `prefixes`, nginx may have rejected an old path.
  const closesOldPaths = mode === 'whole' && usesRegex === usesRegexPaths(previous, context)
  const droppedRules = withoutPathsOf(currentRules, previousRules)
  const rules = [...currentRules, ...(closesOldPaths ? droppedRules : hostsWithoutPaths(previousRules))]

  const texts = new Map(annotationTextsOf(previous, context.options))
  // A dropped alias goes with the paths that are not closed. Otherwise it would lead them to another Ingress.
  const losesPaths = !closesOldPaths && droppedRules.some(({ http }) => http?.paths?.length)
  const wantedAliases = new Set(splitList(annotationTextsOf(current, context.options).get('server-alias') ?? ''))
  const previousAliases = splitList(texts.get('server-alias') ?? '').filter(
    (alias) => !losesPaths || wantedAliases.has(alias),
  )
  // An alias stays on the hosts that have the last good host-wide protection, which a new host does not get.
  // If the old paths are not closed there, only a check of every request protects them.
  const previousProtections = listDeclaredProtections(previous, context)
  const staysProtected = previousProtections.some(
    ({ ofHost, checksEveryRequest }) => ofHost !== undefined && (closesOldPaths || checksEveryRequest),
  )
  const staying = staysProtected ? previousAliases : []
  const currentAliases = validAliasesOf(current, base, mode).filter((alias) => !staying.includes(alias))
  const aliases = new Set([...previousAliases, ...currentAliases])
  texts.set('server-alias', [...aliases].join())
  const hostAnnotations = [...texts]
    .filter(([name, text]) => hostAnnotationPattern.test(name) && text !== '')
    .map(([name, text]) => [`${context.options.annotationsPrefix}/${name}`, text])
  const currentTls = closedVersion.spec?.tls ?? []
  const marker: ClosedMarker = {
    hostProtection: addedHostProtection(current, previous, context),
    versions: {
      lastGoodHosts: new Set(previousRules.map(hostOf)),
      closesLastGoodHosts: hostProtectionOf(previous, context) === 'extension',
      currentHosts: new Set(currentRules.map(hostOf)),
      currentAliases: new Set(currentAliases.flatMap(aliasPatterns).map(({ name }) => name)),
      currentTls,
      droppedPaths: new Set(previousProtections.length > 0 ? [] : droppedRules.flatMap(pathKeysOf)),
    },
  }
  const { defaultBackend, tls: previousTls = [] } = previous.spec ?? {}
  // A host's first entry counts, so the current ones replace only those whose Secret is gone.
  const gone = previousTls.filter(
    ({ secretName }) => secretName && !context.snapshot.secrets.get(secretName, current.metadata?.namespace),
  )
  const tls =
    gone.length === 0 ? previousTls : [...previousTls.filter((one) => !gone.includes(one)), ...currentTls, ...gone]
  // Without rules, the default backend is what holds the default server's `/` against other Ingresses.
  const catchAll = rules.length === 0 && defaultBackend !== undefined && { defaultBackend }
  const annotations = { ...closedVersion.metadata?.annotations, ...Object.fromEntries(hostAnnotations) }
  const result = {
    ...closedVersion,
    metadata: { ...closedVersion.metadata, annotations },
    spec: { ...closedVersion.spec, rules, tls, ...catchAll },
    [closedMarker]: marker,
  }
  return result
}

/**
 * Reports whether an update removes SSL passthrough, or a `server-snippet`'s own proxying or internal rewrite. These
 * take requests past the locations of the Ingress, so a closed version that kept them would stay open.
 */
export function removesBypass(current: Ingress, lastGood: Ingress, { options }: ReadContext): boolean {
  const before = annotationTextsOf(lastGood, options)
  const after = annotationTextsOf(current, options)
  const countPassthrough = (texts: typeof before): number => (flag.parse(texts.get('ssl-passthrough') ?? '') ? 1 : 0)
  // The update's snippet need not parse.
  const countProxying = (texts: typeof before): number =>
    (texts.get('server-snippet') ?? '').replaceAll(/#.*/g, '').match(/_pass\s/g)?.length ?? 0
  if ([countPassthrough, countProxying].some((count) => count(after) < count(before))) return true
  const rewrites = internalRewritesOf(before.get('server-snippet') ?? '')
  if (rewrites.length === 0) return false
  const update = after.get('server-snippet') ?? ''
  const statements = update.replaceAll(/#.*/g, '').match(/\brewrite\s[^;\n]*/g) ?? []
  const kept = new Set([update, ...statements.map((statement) => `${statement};`)].flatMap(internalRewritesOf))
  return rewrites.some((rewrite) => !kept.has(rewrite))
}

/**
 * Reports whether an update changes how the paths of its hosts match, and adds a check of some requests to its
 * `server-snippet`. With the last good snippet, a request that both versions deny could reach another Ingress.
 */
export function reroutesPastNewCheck(current: Ingress, lastGood: Ingress, context: ReadContext): boolean {
  if (usesRegexPaths(current, context) === usesRegexPaths(lastGood, context)) return false
  // A disabled snippet checks nothing, and a new check of every request closes the hosts anyway.
  if (!context.settings['allow-snippet-annotations']) return false
  if (addedHostProtection(current, lastGood, context) !== undefined) return false
  const countChecks = (version: Ingress): number =>
    findChecksInText(annotationTextsOf(version, context.options).get('server-snippet') ?? '').length
  return countChecks(current) > countChecks(lastGood)
}

/** Returns the arguments of each `rewrite` that is no redirect. */
function internalRewritesOf(snippet: string): readonly string[] {
  return flattenDirectives(snippetDirectives(snippet)).flatMap(({ name, args }) => {
    const [, replacement = '', flagName = ''] = args
    const isRedirect = /^(?:https?:\/\/|\$scheme)/.test(replacement) || /^(?:permanent|redirect)$/.test(flagName)
    return name === 'rewrite' && !isRedirect ? args.join(' ') : []
  })
}

/**
 * Returns the host-wide protection of `current` if it checks every request, and `previous` lacks that check. An
 * extension's always counts as added, because a closed version keeps none of the extension's annotations.
 */
function addedHostProtection(current: Ingress, previous: Ingress, context: ReadContext): HostProtection | undefined {
  if (hostProtectionOf(current, context) === 'extension') return 'extension'
  const hostChecksOf = (version: Ingress): ReadonlyMap<string, HostProtection | undefined> =>
    new Map(
      listDeclaredProtections(version, context)
        .filter(({ checksEveryRequest }) => checksEveryRequest)
        .map(({ kind, directive = kind, ofHost }) => [directive, ofHost]),
    )
  const existing = hostChecksOf(previous)
  return [...hostChecksOf(current)].find(([check]) => !existing.has(check))?.[1]
}

/** Returns `rules` without the paths that `others` have. Each host stays, since it keeps its settings. */
function withoutPathsOf(others: Rules, rules: Rules): Rules {
  const taken = new Set(others.flatMap(pathKeysOf))
  return rules.map((rule) => {
    const isFree = pathKeysOf(rule).map((key) => !taken.has(key))
    return { ...rule, http: { paths: (rule.http?.paths ?? []).filter((_, at) => isFree[at]) } }
  })
}

function hostsWithoutPaths(rules: Rules): Rules {
  return rules.map((rule) => ({ ...rule, http: { paths: [] } }))
}

function pathKeysOf(rule: Rules[number]): readonly string[] {
  return (rule.http?.paths ?? []).map((path) => pathKeyOf(hostOf(rule), path))
}

/** Matches the names and wildcards that nginx's `server_name` accepts. */
const plainAlias = /^(?:(?:\*?\.)?[\w-]+(?:\.[\w-]+)*|(?:[\w-]+\.)+\*)$/

/** Returns the aliases that an accepted Ingress could have. With `prefixes`, nginx may have rejected a regex. */
function validAliasesOf(
  ingress: Ingress,
  { context: { options }, ingressReader }: TranslationBase,
  mode: ClosingMode,
): readonly string[] {
  const text = annotationTextsOf(ingress, options).get('server-alias') ?? ''
  if (whyIngressTooLarge(ingress, byteLength(text)) !== undefined) return []
  const key = `${options.annotationsPrefix}/server-alias`
  return splitList(text)
    .filter((alias) => (alias.startsWith('~') ? mode === 'whole' : plainAlias.test(alias)))
    .filter((alias) => !ingressReader({ metadata: { annotations: { [key]: alias } } }).isRejected)
}
