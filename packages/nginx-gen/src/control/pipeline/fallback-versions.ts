// Chooses and describes what is served for an Ingress whose current version is unusable. The first usable one wins:
//
// 1. `last-good`: the last version that nginx accepted, unless it lacks a protection of the current one.
// 2. `closed`: a substitute whose paths answer 503 instead of falling through to another Ingress. Only an Ingress with
//    access rules has one.
// 3. `closed-prefixes`: a closed version without regexes, in case nginx cannot compile one.
//
// Both closed versions are tried with the host settings of the last good version, and then without.

import { deepEqual, type Ingress, type Problem } from '@kubewire/kube-model'
import { mayKeepLastValidVersion } from '../../generate/translate-cluster.ts'
import { annotationTextsOf } from '../../read/protections/declared.ts'
import {
  buildClosedUpdate,
  hostAnnotationPattern,
  removesBypass,
  reroutesPastNewCheck,
} from '../../read/translate/closed-update.ts'
import { buildClosedVersionIfProtected, closedHostStatus, closedMarkerOf } from '../../read/translate/closed-version.ts'
import type { ParsedIngress, ReadContext } from '../../read/translate/drafts.ts'
import { addsAccessCheck } from '../access/host-changes.ts'
import { errorRefersTo } from '../quarantine/match-error.ts'
import type { IngressVersion, Quarantine, QuarantinedIngress } from '../quarantine/quarantine.ts'
import type { PipelineSettings } from './stage-parts.ts'

export interface Fallback {
  readonly version: IngressVersion
  readonly parsed: ParsedIngress
  /** The last good version, which is served or which a closed version holds back. */
  readonly lastGood: Ingress | undefined
}

interface FallbackSources {
  readonly quarantine: Quarantine
  readonly settings: PipelineSettings
}

/** Returns the last good version if it may still be served, whatever protections the current version adds. */
export function parseLastGood(
  inCluster: Ingress,
  { quarantine, settings }: FallbackSources,
): ParsedIngress | undefined {
  const lastGood = quarantine.lastGoodIngress(inCluster, settings.context)
  if (lastGood === undefined || !settings.isSelected(lastGood, /* problems */ [])) return undefined
  const parsed = settings.ingressReader(lastGood, /* skipsRiskChecks */ true)
  return parsed.isRejected ? undefined : parsed
}

/** Returns `undefined` if nothing is served. `rejectedVersions` are those that nginx has rejected. */
export function chooseFallback(
  inCluster: Ingress,
  rejectedVersions: QuarantinedIngress['rejectedVersions'],
  sources: FallbackSources,
): Fallback | undefined {
  const { context, ingressReader, isSelected } = sources.settings
  const previous = parseLastGood(inCluster, sources)
  if (previous !== undefined && !rejectedVersions.some(({ version }) => version === 'last-good')) {
    const problems: Problem[] = []
    // A spec that failed inspection must not be parsed, so its annotations are read with the last good spec.
    const current = isSelected(inCluster, problems) ? inCluster : { ...inCluster, spec: previous.ingress.spec ?? {} }
    // `mayKeepLastValidVersion` is false only for a catch-all Ingress that `--disable-catch-all` forbids.
    if (problems.every(mayKeepLastValidVersion) && !addsAccessCheck(previous, ingressReader(current), context))
      return { version: 'last-good', parsed: previous, lastGood: previous.ingress }
  }
  return chooseClosedVersion(inCluster, rejectedVersions, sources)
}

function chooseClosedVersion(
  inCluster: Ingress,
  rejectedVersions: QuarantinedIngress['rejectedVersions'],
  { quarantine, settings }: FallbackSources,
): Fallback | undefined {
  const { context, ingressReader, isSelected } = settings
  const ofHosts = quarantine.lastGoodIngress(inCluster, context, (name) => hostAnnotationPattern.test(name))
  const hasHostSettings =
    ofHosts !== undefined &&
    isSelected(ofHosts, /* problems */ []) &&
    !removesBypass(inCluster, ofHosts, context) &&
    !reroutesPastNewCheck(inCluster, ofHosts, context)
  for (const kept of hasHostSettings ? [ofHosts, undefined] : [undefined]) {
    for (const version of ['closed', 'closed-prefixes'] as const) {
      const mode = version === 'closed' ? 'whole' : 'prefixes'
      const closedVersion = kept
        ? buildClosedUpdate(inCluster, kept, settings, mode)
        : buildClosedVersionIfProtected(inCluster, context, mode)
      if (closedVersion === undefined) return undefined
      if (
        rejectedVersions.some((one) => one.version === version && isRetryPointless(one.parsed.ingress, closedVersion))
      )
        continue
      if (kept && rejectedVersions.some((one) => wouldFailAgain(closedVersion, one))) continue
      const parsed = ingressReader(closedVersion)
      if (!parsed.isRejected) return { version, parsed, lastGood: quarantine.storedLastGood(inCluster) }
    }
  }
  return undefined
}

/** nginx may have rejected a closed version for the last good host settings, so it is retried once without them. */
function isRetryPointless(rejected: Ingress, next: Ingress): boolean {
  if (closedMarkerOf(rejected)?.versions === undefined || closedMarkerOf(next)?.versions !== undefined) return true
  const settingsOf = ({ metadata, spec }: Ingress): unknown => [metadata?.annotations, spec?.tls]
  return deepEqual(settingsOf(rejected), settingsOf(next))
}

/**
 * Reports whether a closed version with last good host settings has what nginx has already rejected. Each further test
 * holds up all other changes, for long if a name does not resolve.
 */
function wouldFailAgain(
  closedVersion: Ingress,
  { version, parsed, reason }: QuarantinedIngress['rejectedVersions'][number],
): boolean {
  if (version === 'last-good') {
    // Other annotations, such as that of `kubectl apply`, may repeat any text of the rejected version.
    const kept = Object.entries(closedVersion.metadata?.annotations ?? {}).filter(([key]) =>
      key.endsWith('/server-snippet'),
    )
    return errorRefersTo({ metadata: { annotations: Object.fromEntries(kept) } }, { message: reason })
  }
  const contentOf = ({ metadata, spec }: Ingress): unknown => [metadata?.annotations, spec]
  return version === 'closed' && deepEqual(contentOf(parsed.ingress), contentOf(closedVersion))
}

/**
 * Says what clients get from `served`, the last good version or a closed version, and whether a new Pod would close
 * more.
 */
export function describeFallback(inCluster: Ingress, served: Ingress, context: ReadContext): string {
  const marker = closedMarkerOf(served)
  const inNewPod = buildClosedVersionIfProtected(inCluster, context)
  const newPod = 'a new controller Pod has no last good version, so'
  if (marker === undefined) {
    const there = inNewPod === undefined ? 'it would not be served there' : `there ${describeClosed(inNewPod)}`
    return `its last good version is served; ${newPod} ${there}`
  }
  const closed = `${describeClosed(served)}, because it has access rules`
  if (marker.versions === undefined || marker.hostProtection !== undefined || inNewPod === undefined) return closed
  if (closedMarkerOf(inNewPod)?.hostProtection !== undefined)
    return `${closed}; ${newPod} there ${describeClosed(inNewPod)}`
  const hasHostSettings = [...annotationTextsOf(served, context.options).keys()].some((name) => name !== 'use-regex')
  return hasHostSettings ? `${closed}; ${newPod} it would also drop the aliases and other host settings` : closed
}

function describeClosed(closedVersion: Ingress): string {
  const { hostProtection, versions } = closedMarkerOf(closedVersion) ?? {}
  const closesLastGoodHosts = versions?.closesLastGoodHosts === true
  if (hostProtection === undefined && !closesLastGoodHosts) return 'its paths answer 503'
  const currentHosts = versions?.currentHosts ?? closedVersion.spec?.rules?.map(({ host }) => host || '_') ?? []
  const hosts = [
    ...new Set([...(hostProtection ? currentHosts : []), ...(closesLastGoodHosts ? versions.lastGoodHosts : [])]),
  ]
  const names = hosts.slice(0, 3).map((host) => (host === '_' ? 'the default server' : host))
  const list = hosts.length > 3 ? `${names.join(', ')} and ${hosts.length - 3} more` : names.join(', ')
  const status = closedHostStatus(hostProtection ?? 'extension')
  return `its hosts (${list}) answer ${status}, also on the paths of other Ingresses`
}
