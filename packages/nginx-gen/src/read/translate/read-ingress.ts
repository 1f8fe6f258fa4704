// Reads one Ingress: it runs every annotation family (group of related annotations) and returns their values, or marks
// the Ingress as rejected. An error in one Ingress never affects another. The values of all families, by family name,
// are called `features`.

import { type Ingress, refOf } from '@kubewire/kube-model'
import { byteLength } from '../../language/syntax/byte-length.ts'
import { canary } from '../annotations/canary.ts'
import { listCaptureGroups } from '../annotations/captures.ts'
import { type Family, featureOf } from '../model/annotation.ts'
import { describeExtensionError } from '../model/extension-error.ts'
import type { FeatureValues } from '../model/location.ts'
import { closesHostsFeature } from '../protections/extension-hosts.ts'
import { markExtensionProtections } from '../protections/sources.ts'
import { applyClosedVersion } from './apply-closed-version.ts'
import { closedMarkerOf } from './closed-version.ts'
import type { ParsedIngress, ReadContext } from './drafts.ts'
import { whyIngressTooLarge } from './expanded-size.ts'
import { IngressAnnotationParser, namespaceOf } from './reading.ts'
import { extractRuleParts } from './rule-parts.ts'

/**
 * Reads an Ingress under fixed ConfigMap settings. `skipsRiskChecks` exempts it from the ConfigMap's
 * `annotations-risk-level` and `annotation-value-word-blocklist`. That applies, for example, to an earlier version that
 * is still being served because the current one was rejected.
 */
export type IngressReader = (ingress: Ingress | undefined, skipsRiskChecks?: boolean) => ParsedIngress

/**
 * Creates a reader. Given `undefined`, the reader returns the values for the `/` location of nginx's default server,
 * which belongs to no Ingress.
 */
export function createIngressReader(context: ReadContext): IngressReader {
  const cache: FeatureCache = {
    defaultFeatures: resolveAllFamilies(new IngressAnnotationParser({}, context)),
    byAnnotations: new Map(),
    byJson: new Map(),
  }
  const catchAllParser = new IngressAnnotationParser(undefined, context)
  const catchAllResult = toParsedIngress(undefined, resolveAllFamilies(catchAllParser), catchAllParser)
  return (ingress, skipsRiskChecks = false) => {
    if (ingress === undefined) return catchAllResult
    const marker = closedMarkerOf(ingress)
    // A closed version must not be rejected for its risk level or blocked words.
    const parsed = readWithCache(ingress, context, cache, marker !== undefined || skipsRiskChecks)
    return marker === undefined ? parsed : applyClosedVersion(parsed, marker, cache.defaultFeatures, context.options)
  }
}

/** The features that one reader has computed so far. */
interface FeatureCache {
  /** The features of an Ingress without annotations. */
  readonly defaultFeatures: FeatureValues
  /** Saves parsing for an Ingress whose annotations equal those of an earlier one. */
  readonly byAnnotations: Map<string, FeatureValues>
  /** Lets equal results share one object, so that they are rendered once. */
  readonly byJson: Map<string, FeatureValues>
}

/** The name and value of each family that an Ingress has annotations for. */
type FamilyValues = readonly (readonly [string, unknown])[]

function readWithCache(
  ingress: Ingress,
  context: ReadContext,
  cache: FeatureCache,
  skipsRiskChecks: boolean,
): ParsedIngress {
  const { annotationsPrefix } = context.options
  const annotationText = annotationCacheKey(ingress.metadata?.annotations, annotationsPrefix)
  // The cache cannot serve an Ingress whose regexes have named capture groups. Reading renames those groups and the
  // annotations' references to them, so the values depend on more than the annotation text.
  const hasCaptures = listCaptureGroups(ingress, annotationsPrefix).size > 0
  const cached = hasCaptures ? undefined : cache.byAnnotations.get(annotationText)
  // Only results without problems are cached. The size also depends on the hosts and paths, so it is checked again.
  if (cached !== undefined && whyIngressTooLarge(ingress, byteLength(annotationText)) === undefined)
    return toParsedIngress(ingress, cached, cleanOutcome)

  const annotationParser = new IngressAnnotationParser(ingress, context)
  if (!skipsRiskChecks) {
    annotationParser.checkRisks()
    annotationParser.checkBlockedWords()
  }
  const features = resolveFeatures(annotationParser, annotationText, context, cache)
  clearIfOversized(cache.byAnnotations, context)
  // Other Ingresses must not reuse a result that has skipped the risk checks.
  const isCacheable = annotationParser.isResultReusable() && !hasCaptures && !skipsRiskChecks
  if (isCacheable) cache.byAnnotations.set(annotationText, features)
  return toParsedIngress(ingress, features, annotationParser)
}

/** Parses the annotations of an Ingress and checks its size. The problems are collected in `annotationParser`. */
function resolveFeatures(
  annotationParser: IngressAnnotationParser,
  annotationText: string,
  context: ReadContext,
  cache: FeatureCache,
): FeatureValues {
  // Make the paths return 503 if the controller's ConfigMap has an access restriction that could not be applied.
  annotationParser.denyIfKeysUnapplied(context.unappliedKeys ?? [])
  const { extraFamilies } = context.options
  const resolved: FamilyValues = annotationParser
    .annotatedFamilies()
    .flatMap((family) =>
      extraFamilies.includes(family)
        ? resolveExtensionFamily(family, annotationParser, context)
        : [[family.name, annotationParser.resolve(family)] as const],
    )
  const values = [
    ...resolved,
    ...markExtensionProtections(resolved, cache.defaultFeatures, extraFamilies, annotationParser),
    ...(annotationParser.closesHosts ? [[closesHostsFeature, true] as const] : []),
  ]
  const valuesJson = serializeValues(values)
  // Content from referenced ConfigMaps is copied to each path like the annotations, so it counts towards the size.
  const resolvedBytes = annotationParser.isResultReusable() ? 0 : byteLength(valuesJson)
  annotationParser.checkSize(Math.max(byteLength(annotationText), resolvedBytes))
  return internFeatures(values, valuesJson, context, cache)
}

/** If the family throws, or its value is not plain data, rejects the Ingress and returns no value. */
function resolveExtensionFamily(
  family: Family<unknown>,
  annotationParser: IngressAnnotationParser,
  { options }: ReadContext,
): FamilyValues {
  try {
    const values: FamilyValues = [[family.name, annotationParser.resolve(family)]]
    serializeValues(values)
    return values
  } catch (error) {
    annotationParser.rejectForExtension(family, describeExtensionError(family, error, options))
    return []
  }
}

/** Replaces the values that JSON would omit or print as `{}`, to keep the text unambiguous as a cache key. */
function serializeValues(values: FamilyValues): string {
  return JSON.stringify(values, (_, value: unknown) => {
    if (typeof value !== 'object') return value === undefined ? '\0' : value
    if (value instanceof Map || value instanceof Set) return ['\0', ...value]
    return value instanceof RegExp ? `\0${value}` : value
  })
}

/** Returns `defaultFeatures` overridden by `values`, as the same object for the same `valuesJson`. */
function internFeatures(
  values: FamilyValues,
  valuesJson: string,
  context: ReadContext,
  { defaultFeatures, byJson }: FeatureCache,
): FeatureValues {
  const features =
    values.length === 0
      ? defaultFeatures
      : (byJson.get(valuesJson) ?? { ...defaultFeatures, ...Object.fromEntries(values) })
  clearIfOversized(byJson, context)
  byJson.set(valuesJson, features)
  return features
}

/** Changed Ingresses leave stale entries behind, so a cache is cleared when it far outgrows the cluster. */
function clearIfOversized(cache: Map<string, FeatureValues>, { snapshot }: ReadContext): void {
  if (cache.size > 2 * snapshot.ingresses.size + 100) cache.clear()
}

/** Joins the annotations that have `prefix` into a cache key. The lengths make the key unambiguous. */
function annotationCacheKey(annotations: { readonly [name: string]: string } | undefined, prefix: string): string {
  let text = ''
  for (const [name, value] of Object.entries(annotations ?? {})) {
    if (name.startsWith(prefix)) text += `${name.length} ${value.length} ${name}${value}`
  }
  return text
}

/** The results of reading an Ingress, other than its values. */
type ReadOutcome = Pick<ParsedIngress, 'denialReason' | 'problems' | 'isRejected' | 'files'>

const cleanOutcome: ReadOutcome = { denialReason: undefined, problems: [], isRejected: false, files: [] }

/** Reads a single Ingress with a new reader. For many Ingresses, use `createIngressReader`. */
export function readIngress(ingress: Ingress | undefined, context: ReadContext): ParsedIngress {
  return createIngressReader(context)(ingress)
}

function resolveAllFamilies(annotationParser: IngressAnnotationParser): FeatureValues {
  return Object.fromEntries(
    annotationParser.allFamilies.map((family) => [family.name, annotationParser.resolve(family)]),
  )
}

function toParsedIngress(
  ingress: Ingress | undefined,
  features: FeatureValues,
  { denialReason, problems, isRejected, files }: ReadOutcome,
): ParsedIngress {
  const object = ingress ?? {}
  const namespace = namespaceOf(ingress)
  const ref = refOf(object, 'Ingress')
  const { hosts, backendRefs, paths } = extractRuleParts(object, { ref, namespace, denialReason, features })
  return {
    ingress: object,
    ref,
    namespace,
    name: ingress?.metadata?.name ?? '',
    features,
    denialReason,
    problems,
    isRejected,
    files,
    isCanary: featureOf(features, canary) !== undefined,
    hosts,
    backendRefs,
    paths,
  }
}
