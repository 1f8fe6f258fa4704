// Chooses which version of an Ingress is translated into nginx configuration. That is `wanted`, the version in the
// cluster, unless it is invalid or quarantined (rejected by nginx). fallback-versions.ts has the alternatives.
//
// `ingressReader` parses and validates a version.

import { deepEqual, type Ingress, keyOf, objectKey, type Problem, printProblem } from '@kubewire/kube-model'
import type { ParsedIngress } from '../../read/translate/drafts.ts'
import { getObjectByKey } from '../graph/inputs.ts'
import type { QuarantinedIngress } from '../quarantine/quarantine.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import { diagnoseIngressClass } from './diagnostics.ts'
import { chooseFallback, describeFallback, parseLastGood } from './fallback-versions.ts'
import type { ChosenIngress } from './outputs.ts'
import type { PipelineSettings, StageContext } from './stage-parts.ts'

/**
 * Chooses the first usable version of an Ingress: the current one, the last good one, or a closed version.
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
  const chosen = chooseAmongVersions(inCluster, parsedCurrent, quarantined, parts)
  for (const problem of [...selectionProblems, ...(parsedCurrent?.problems ?? [])]) {
    // Only new keys are reported, and a later update can have the same error but close more.
    const outcome = problem.effect === 'rejects' ? (chosen?.outcome ?? '') : ''
    outputs.problems.put(printProblem(problem) + outcome, problem)
  }
  return chosen === undefined ? { inCluster } : { inCluster, chosen }
}

/** `current` is `undefined` if the spec has failed inspection. */
function chooseAmongVersions(
  inCluster: Ingress,
  current: ParsedIngress | undefined,
  quarantined: QuarantinedIngress | undefined,
  parts: StageContext,
): ChosenIngress | undefined {
  const sources = { quarantine: parts.quarantine, settings: parts.settings() }
  const rejectedVersions = quarantined?.rejectedVersions ?? []
  if (current?.isRejected === false) {
    const isWaitingForSecret = awaitsCertificate(inCluster, parts)
    if (!isWaitingForSecret && !rejectedVersions.some(({ version }) => version === 'wanted'))
      return { inCluster, version: 'wanted', parsed: current }
    if (quarantined === undefined) {
      // While a TLS Secret of a valid version is still being fetched, only the last good version may be served.
      const parsed = parseLastGood(inCluster, sources)
      return parsed && { inCluster, version: 'last-good', parsed, lastGood: parsed.ingress }
    }
  }
  const fallback = chooseFallback(inCluster, rejectedVersions, sources)
  const { context } = sources.settings
  return fallback && { inCluster, ...fallback, outcome: describeFallback(inCluster, fallback.parsed.ingress, context) }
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
 * the other Ingresses on its hosts, and an extension that threw for it. A change to a referenced object is detected by
 * parsing the version again and comparing its annotation values (`features`). These reads also make the pipeline choose
 * again when an input changes.
 */
function hasSameInputs(
  { rejectedVersions, ingressesSharingHosts }: QuarantinedIngress,
  { ingressReader, snapshot, extension }: PipelineSettings,
): boolean {
  if (rejectedVersions.some(({ thrown }) => thrown !== undefined && thrown.extension !== extension)) return false
  const hasSameFeatures = (parsed: ParsedIngress): boolean =>
    deepEqual(ingressReader(parsed.ingress, /* isLastGood */ true).features, parsed.features)
  const isUnchanged = (other: Ingress): boolean =>
    isSameIngress(other, getObjectByKey(snapshot.ingresses, keyOf(other)) ?? {})
  return rejectedVersions.every(({ parsed }) => hasSameFeatures(parsed)) && ingressesSharingHosts.every(isUnchanged)
}
