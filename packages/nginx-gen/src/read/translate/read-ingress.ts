// One Ingress → the values of every annotation family, or its refusal. What is wrong with one Ingress stays with it.

import { type Ingress, refOf } from '@kubewire/kube-model'
import { byteLength } from '../../language/syntax/byte-length.ts'
import { canary } from '../annotations/canary.ts'
import { captureNames } from '../annotations/captures.ts'
import { clientCertificates } from '../annotations/client-certificates.ts'
import { snippets } from '../annotations/snippets.ts'
import { featureOf } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import type { FeatureValues } from '../model/location.ts'
import { denialIn, type HostGuard } from './denial.ts'
import type { ReadContext, ReadIngress } from './drafts.ts'
import { whyIngressTooLarge } from './expanded-size.ts'
import { namespaceOf, Reading } from './reading.ts'
import { ruleParts } from './rule-parts.ts'

/** Reads Ingresses under one ConfigMap. A last good version is exempt from the risk level and the word blocklist. */
export type IngressReader = (ingress: Ingress | undefined, isLastGood?: boolean) => ReadIngress

/** An Ingress that changes leaves the text of its old values behind; they are forgotten once they outnumber the others. */
const spareFeatures = 100

/**
 * Makes a reader. Families without an annotation in the Ingress are resolved once for all, and equal values become one
 * object, so that what has equal settings is rendered once. `undefined` reads the built-in catch-all location.
 */
export function createIngressReader(context: ReadContext): IngressReader {
  const defaults = resolveAll(new Reading({}, context))
  const catchAll = new Reading(undefined, context)
  const builtIn = resultOf(undefined, resolveAll(catchAll), catchAll)
  const byValues = new Map<string, FeatureValues>()
  /** Only values that follow from the text of the annotations alone. */
  const byText = new Map<string, FeatureValues>()
  const read = (ingress: Ingress, isLastGood: boolean): ReadIngress => {
    const annotations = textOf(ingress.metadata?.annotations, context.options.annotationsPrefix)
    const hasCaptures = captureNames(ingress, context.options.annotationsPrefix).size > 0
    const alike = hasCaptures ? undefined : byText.get(annotations)
    if (alike !== undefined && whyIngressTooLarge(ingress, byteLength(annotations)) === undefined)
      return resultOf(ingress, alike, cleanReading)
    const reading = new Reading(ingress, context)
    if (!isLastGood) {
      reading.checkRisks()
      reading.checkBlockedWords()
    }
    reading.checkUnapplied(context.unapplied ?? [])
    const changed = reading.families().map((family) => [family.name, reading.resolve(family)] as const)
    const text = JSON.stringify(changed, (_, value: unknown) => (value === undefined ? '\0' : value))
    // What was read from ConfigMaps is copied like the annotations.
    reading.checkSize(Math.max(byteLength(annotations), reading.isTextAlone() ? 0 : byteLength(text)))
    const features =
      byValues.get(text) ?? (changed.length === 0 ? defaults : { ...defaults, ...Object.fromEntries(changed) })
    for (const known of [byValues, byText])
      if (known.size > 2 * context.snapshot.ingresses.size + spareFeatures) known.clear()
    byValues.set(text, features)
    if (reading.isTextAlone() && !isLastGood && !hasCaptures) byText.set(annotations, features)
    return resultOf(ingress, features, reading)
  }
  return (ingress, isLastGood = false) => {
    if (ingress === undefined) return builtIn
    const denial = denialIn(ingress)
    return denial === undefined ? read(ingress, isLastGood) : denying(read(ingress, true), denial.hostGuard)
  }
}

/** The reading of a denial. It names no backend, so it changes none that other Ingresses use. */
function denying(reading: ReadIngress, hostGuard: HostGuard | undefined): ReadIngress {
  const denied = 'the Ingress is rejected'
  const closing = {
    'client-certificates': { [clientCertificates.name]: { kind: 'denied', reason: denied } },
    'server-snippet': { [snippets.name]: { ...featureOf(reading.features, snippets), server: 'return 503;' } },
  }
  const features = hostGuard === undefined ? reading.features : { ...reading.features, ...closing[hostGuard] }
  const paths = reading.paths.map(({ host, location }) => ({
    host,
    location: { ...location, backend: defaultBackendName, denied, features },
  }))
  return { ...reading, denied, features, paths, problems: [] }
}

/** Our annotations as one text; lengths keep two of them apart. */
function textOf(annotations: { readonly [name: string]: string } | undefined, prefix: string): string {
  let text = ''
  for (const [name, value] of Object.entries(annotations ?? {})) {
    if (name.startsWith(prefix)) text += `${name.length} ${value.length} ${name}${value}`
  }
  return text
}

/** What a reading found besides values. */
type Findings = Pick<ReadIngress, 'denied' | 'problems' | 'isRefused' | 'files'>

const cleanReading: Findings = { denied: undefined, problems: [], isRefused: false, files: [] }

/** Reads one Ingress by itself. */
export function readIngress(ingress: Ingress | undefined, context: ReadContext): ReadIngress {
  return createIngressReader(context)(ingress)
}

function resolveAll(reading: Reading): FeatureValues {
  return Object.fromEntries(reading.allFamilies.map((family) => [family.name, reading.resolve(family)]))
}

function resultOf(
  ingress: Ingress | undefined,
  features: FeatureValues,
  { denied, problems, isRefused, files }: Findings,
): ReadIngress {
  const object = ingress ?? {}
  const namespace = namespaceOf(ingress)
  const ref = refOf(object, 'Ingress')
  const { hosts, mentions, paths } = ruleParts(object, { ref, namespace, denied, features })
  return {
    ingress: object,
    ref,
    namespace,
    name: ingress?.metadata?.name ?? '',
    features,
    denied,
    problems,
    isRefused,
    files,
    isCanary: featureOf(features, canary) !== undefined,
    hosts,
    mentions,
    paths,
  }
}
