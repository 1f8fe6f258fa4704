// Chooses which version of an Ingress is translated into nginx configuration. The first usable version in this order
// wins:
//
// 1. `wanted`: the current version, as it is in the cluster, unless it is invalid or quarantined (rejected by nginx).
// 2. `last-good`: the last version that nginx accepted, unless it lacks a protection of the current one.
// 3. `denial`: a substitute whose paths answer 503 instead of falling through to another Ingress. Only an Ingress with
//    access rules has one.
// 4. `prefix-denial`: a denial without regexes.
//
// `ingressReader` parses and validates a version.

import { deepEqual, type Ingress, keyOf, objectKey, type Problem } from '@kubewire/kube-model'
import { mayKeepLastValidVersion } from '../../generate/translate-cluster.ts'
import { buildDenialIfProtected } from '../../read/translate/denial.ts'
import type { ParsedIngress } from '../../read/translate/drafts.ts'
import { addsAccessCheck } from '../access/host-changes.ts'
import { getObjectByKey } from '../graph/inputs.ts'
import type { IngressVersion, QuarantinedIngress } from '../quarantine/quarantine.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import { diagnoseIngressClass } from './diagnostics.ts'
import type { ChosenIngress } from './outputs.ts'
import type { PipelineSettings, StageContext } from './stage-parts.ts'

/**
 * Chooses the first usable version of an Ingress: the current one, the last good one, or a denial.
 *
 * `inCluster` is absent if the Ingress does not exist or is not this controller's. `chosen` is absent if no version is
 * usable.
 */
export function chooseVersion(key: string, parts: StageContext): { inCluster?: Ingress; chosen?: ChosenIngress } {
  const { view, quarantine, outputs } = parts
  const settings = parts.settings()
  const { context, ingressReader, isSelected } = settings
  const inCluster = getObjectByKey(view.snapshot().ingresses, key)
  // This also releases the Ingress from quarantine if it is deleted or changed, or if its inputs have changed.
  const quarantined = quarantine.getOrReleaseIngress(key, inCluster, (entry) => hasSameInputs(entry, settings))
  if (inCluster === undefined) return {}
  const selectionProblems: Problem[] = []
  const parsedCurrent = isSelected(inCluster, selectionProblems) ? ingressReader(inCluster) : undefined
  const belongsToOtherClass = parsedCurrent === undefined && selectionProblems.length === 0
  if (belongsToOtherClass) {
    outputs.putDiagnostics(diagnoseIngressClass(inCluster, context))
    return {}
  }
  outputs.putProblems([...selectionProblems, ...(parsedCurrent?.problems ?? [])])

  // `isRejected` marks an invalid version. While the TLS Secret of a valid one is still being fetched, only the last
  // good version may be served.
  const isWaitingForSecret = parsedCurrent?.isRejected === false && awaitsCertificate(inCluster, parts)
  // With `isLastGood`, a version is exempt from the ConfigMap's annotation risk level and word blocklist.
  const parseFallback = (ingress: Ingress | undefined): ParsedIngress | undefined =>
    ingress && ingressReader(ingress, /* isLastGood */ true)
  const parseLastGood = (): ParsedIngress | undefined => {
    // `mayKeepLastValidVersion` is false only for a catch-all Ingress that `--disable-catch-all` forbids.
    if (!selectionProblems.every(mayKeepLastValidVersion)) return undefined
    const lastGood = quarantine.lastGoodIngress(inCluster, context)
    if (lastGood === undefined || !isSelected(lastGood, /* problems */ [])) return undefined
    const parsed = parseFallback(lastGood)
    if (parsed === undefined || (isWaitingForSecret && quarantined === undefined)) return parsed
    // A spec that failed inspection must not be parsed, so its annotations are read with the last good spec.
    const current = parsedCurrent ?? ingressReader({ ...inCluster, spec: lastGood.spec ?? {} })
    // Do not fall back to a version that lacks an access check which the rejected or quarantined version adds.
    return addsAccessCheck(parsed, current, context) ? undefined : parsed
  }
  const parseVersion: { readonly [V in IngressVersion]: () => ParsedIngress | undefined } = {
    wanted: () => (isWaitingForSecret ? undefined : parsedCurrent),
    'last-good': parseLastGood,
    denial: () => (isWaitingForSecret ? undefined : parseFallback(buildDenialIfProtected(inCluster, context))),
    // The last resort: a denial in which each regex is shortened to its literal prefix, in case nginx cannot compile
    // it.
    'prefix-denial': () =>
      isWaitingForSecret ? undefined : parseFallback(buildDenialIfProtected(inCluster, context, 'prefixes')),
  }
  for (const version of ['wanted', 'last-good', 'denial', 'prefix-denial'] as const) {
    if (quarantined?.rejectedVersions.some((rejected) => rejected.version === version)) continue
    const parsed = parseVersion[version]()
    if (parsed?.isRejected === false) return { inCluster, chosen: { inCluster, version, parsed } }
  }
  return { inCluster }
}

/**
 * Reports whether a TLS Secret of the Ingress has not been fetched yet. Looking a Secret up starts its fetch, so all of
 * them are looked up first.
 */
function awaitsCertificate({ metadata, spec }: Ingress, { view, settings }: StageContext): boolean {
  const names = (spec?.tls ?? []).map(({ secretName = '' }) => secretName)
  for (const name of names) settings().snapshot.secrets.get(name, metadata?.namespace)
  return names.some((name) => view.unfetchedSecrets().has(objectKey(metadata?.namespace, name)))
}

/**
 * Reports whether the inputs of a quarantined Ingress are unchanged: the objects that its rejected versions refer to,
 * and the other Ingresses on its hosts. A change to a referenced object is detected by parsing the version again and
 * comparing its annotation values (`features`). These reads also make the pipeline choose again when an input changes.
 */
function hasSameInputs(
  { rejectedVersions, ingressesSharingHosts }: QuarantinedIngress,
  { ingressReader, snapshot }: PipelineSettings,
): boolean {
  const hasSameFeatures = (parsed: ParsedIngress): boolean =>
    deepEqual(ingressReader(parsed.ingress, /* isLastGood */ true).features, parsed.features)
  const isUnchanged = (other: Ingress): boolean =>
    isSameIngress(other, getObjectByKey(snapshot.ingresses, keyOf(other)) ?? {})
  return rejectedVersions.every(({ parsed }) => hasSameFeatures(parsed)) && ingressesSharingHosts.every(isUnchanged)
}
