// The pipeline stages that decide, for each Ingress, which version is translated and which of its host names it may
// use. The pipeline is incremental: a stage runs once per key, such as an Ingress's `namespace/name`, and writes its
// results to tables. Such a run (a *cell*) is repeated when a table entry that it read changes, or when its key is
// added to the stage's `dirtyKeys` set. `getAllUntracked` returns a key's values without creating that dependency.
//
// If the current version is invalid or quarantined (rejected by nginx), the last good version is used. Failing that, an
// Ingress with access rules is replaced by a *denial*, whose paths answer 503 instead of falling through to another
// Ingress.
//
// Throughout, `wanted` is the Ingress as it is in the cluster, and `ingressReader` parses and validates a version of it.

import { deepEqual, type Ingress, keyOf, objectKey, type Problem, printRef, refOf } from '@kubewire/kube-model'
import { mayKeepLastValidVersion } from '../../generate/translate-cluster.ts'
import { buildIngressClaimant, type HostClaimant } from '../../read/claims/claims.ts'
import { planOwnerRecord, readRecordedOwners } from '../../read/claims/owner-record.ts'
import { competesWithAliases, decideAliasOwnership, decideHostOwnership } from '../../read/claims/ownership.ts'
import { rejectedListeners } from '../../read/claims/without-claims.ts'
import { restrictIngress } from '../../read/translate/allowed-part.ts'
import { findIngressesOverBlockLimit, needsServerBlocks, serverBlockLimit } from '../../read/translate/block-budget.ts'
import { buildDenialIfProtected } from '../../read/translate/denial.ts'
import type { ParsedIngress } from '../../read/translate/drafts.ts'
import { addsAccessCheck } from '../access/host-changes.ts'
import type { PipelineStage, PipelineTable } from '../graph/graph.ts'
import { getObjectByKey } from '../graph/inputs.ts'
import type { IngressVersion, QuarantinedIngress } from '../quarantine/quarantine.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import { diagnoseIngressClass } from './diagnostics.ts'
import type { ChosenIngress } from './outputs.ts'
import type { PipelineSettings, StageContext } from './stage-parts.ts'

/** The stages that `Pipeline` itself schedules to rerun. */
export interface VersionStages {
  /** One cell for each Ingress, keyed by `namespace/name`. */
  readonly ingressStage: PipelineStage
  readonly ownershipStage: PipelineStage
  claimants(): readonly HostClaimant[]
}

/**
 * Adds four stages to the graph:
 *
 * 1. `ingresses` chooses the version of each Ingress.
 * 2. `ownershipStage` decides which object gets each host name.
 * 3. `block-budget` finds the Ingresses that exceed their namespace's limit on nginx server blocks.
 * 4. `allowed-ingresses` publishes the part of each chosen version that 2 and 3 allow.
 */
export function addVersionStages(parts: StageContext): VersionStages {
  const { graph, outputs, settings } = parts
  const versions = graph.table<ChosenIngress>({ onChange: (key) => allowedStage.dirtyKeys.add(key) })
  // A claimant is an object together with the host names that it wants to use.
  const claimants = graph.table<HostClaimant>({ isEqual: deepEqual })
  // The Ingresses that need a server block, by namespace.
  const needingServerBlocks = graph.table<ParsedIngress>({
    onChange: (namespace) => budgetStage.dirtyKeys.add(namespace),
  })
  const overBudget: PipelineTable<true> = graph.table()
  const allClaimants = (): readonly HostClaimant[] => [...claimants.values(), ...outputs.gatewayClaimants.values()]

  const ingressStage = graph.stage('ingresses', (key) => {
    const { wanted, chosen } = chooseVersion(key, parts)
    if (wanted === undefined) return
    const { annotationsPrefix, hostOwnership } = settings().context.options
    const served = chosen?.version === 'last-good' ? chosen.parsed.ingress : wanted
    const claimant = buildIngressClaimant(wanted, annotationsPrefix, served)
    // `--host-ownership` reserves host names for their owners. Without it, only exact `server-alias` names can be lost.
    if (hostOwnership || claimant.claims.some(competesWithAliases)) claimants.put(key, claimant)
    if (chosen === undefined) return
    versions.put(key, chosen)
    if (needsServerBlocks(chosen.parsed, annotationsPrefix))
      needingServerBlocks.put(chosen.parsed.namespace, chosen.parsed)
  })
  const ownershipStage = graph.stage('ownership', () => {
    const { snapshot, options } = settings().context
    if (!options.hostOwnership && claimants.values().length === 0) return
    // `rejected` has the names that each object loses, and `owners` the winners, which a ConfigMap records.
    // `foreignHosts` lists, for each namespace, the host names that belong to others. A Gateway API route without
    // hostnames must not receive requests for them.
    const { rejectedClaims, owners, foreignHosts } = options.hostOwnership
      ? decideHostOwnership(allClaimants(), readRecordedOwners(snapshot, options))
      : decideAliasOwnership(allClaimants())
    for (const [object, claims] of rejectedClaims) outputs.rejectedClaims.put(object, claims)
    for (const listener of rejectedListeners(rejectedClaims)) outputs.takenListeners.put(listener.listenerId, listener)
    for (const [namespace, names] of foreignHosts) outputs.foreignHosts.put(namespace, names)
    const write = options.hostOwnership ? planOwnerRecord(owners, snapshot, options) : undefined
    if (write !== undefined) outputs.hostOwnersWrite.put('', write)
  })
  const budgetStage = graph.stage('block-budget', (namespace) => {
    const limit = serverBlockLimit(settings().context.options)
    for (const { ingress } of findIngressesOverBlockLimit(needingServerBlocks.getAllUntracked(namespace), limit))
      overBudget.put(keyOf(ingress), true)
  })
  const allowedStage = graph.stage('allowed-ingresses', (key) => {
    const [chosen] = versions.getAllUntracked(key)
    if (chosen === undefined) return
    const { inCluster, version } = chosen
    const rejectedClaims = outputs.rejectedClaims.get(printRef(refOf(inCluster, 'Ingress'))) ?? []
    const exceedsServerBlockLimit = overBudget.get(key) !== undefined
    const problems: Problem[] = []
    const parsed = restrictIngress(chosen.parsed, { rejectedClaims, exceedsServerBlockLimit }, settings(), problems)
    outputs.putProblems(problems)
    if (parsed === undefined) return
    outputs.ingressesToTranslate.put(key, { inCluster, version, parsed })
    // Only a version that is really served may later become the last good one, so denials are not recorded.
    const isDenial = version === 'denial' || version === 'prefix-denial'
    if (!isDenial && !exceedsServerBlockLimit)
      outputs.servedIngresses.put(key, { ingress: chosen.parsed.ingress, inCluster })
  })
  return { ingressStage, ownershipStage, claimants: allClaimants }
}

/**
 * Chooses the first usable version of an Ingress: the current one, the last good one, or a denial.
 *
 * `wanted` is absent if the Ingress does not exist or is not this controller's. `chosen` is absent if no version is
 * usable.
 */
function chooseVersion(key: string, parts: StageContext): { wanted?: Ingress; chosen?: ChosenIngress } {
  const { view, quarantine, outputs } = parts
  const settings = parts.settings()
  const { context, ingressReader, isSelected } = settings
  const inCluster = getObjectByKey(view.snapshot().ingresses, key)
  // This also releases the Ingress from quarantine if it is deleted or changed, or if its inputs have changed.
  const quarantined = quarantine.getOrReleaseIngress(key, inCluster, (entry) => hasSameInputs(entry, settings))
  if (inCluster === undefined) return {}
  const selectionProblems: Problem[] = []
  const current = isSelected(inCluster, selectionProblems) ? ingressReader(inCluster) : undefined
  const belongsToOtherClass = current === undefined && selectionProblems.length === 0
  if (belongsToOtherClass) {
    outputs.putDiagnostics(diagnoseIngressClass(inCluster, context))
    return {}
  }
  outputs.putProblems([...selectionProblems, ...(current?.problems ?? [])])

  // `isRejected` marks an invalid version. While the TLS Secret of a valid one is still being fetched, only the last
  // good version may be served.
  const isWaitingForSecret = current?.isRejected === false && awaitsCertificate(inCluster, parts)
  // With `isLastGood`, a version is exempt from the ConfigMap's annotation risk level and word blocklist.
  const parseFallback = (ingress: Ingress | undefined): ParsedIngress | undefined =>
    ingress && ingressReader(ingress, /* isLastGood */ true)
  const parseLastGood = (): ParsedIngress | undefined => {
    // `mayKeepLastValidVersion` is false only for a catch-all Ingress that `--disable-catch-all` forbids.
    if (!selectionProblems.every(mayKeepLastValidVersion)) return undefined
    const lastGood = quarantine.lastGoodIngress(inCluster, context)
    if (lastGood === undefined || !isSelected(lastGood, /* problems */ [])) return undefined
    const parsed = parseFallback(lastGood)
    if (quarantined === undefined || parsed === undefined || current === undefined) return parsed
    // Do not fall back to a version that lacks an access check which the quarantined version adds.
    return addsAccessCheck(parsed, current, context) ? undefined : parsed
  }
  const parseVersion: { readonly [V in IngressVersion]: () => ParsedIngress | undefined } = {
    wanted: () => (isWaitingForSecret ? undefined : current),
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
    if (parsed?.isRejected === false) return { wanted: inCluster, chosen: { inCluster, version, parsed } }
  }
  return { wanted: inCluster }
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
 * comparing its annotation values (`features`). These reads also make the calling cell rerun when an input changes.
 */
function hasSameInputs(
  { rejectedVersions, ingressesSharingHosts }: QuarantinedIngress,
  { ingressReader, snapshot }: PipelineSettings,
): boolean {
  const hasSameFeatures = (parsed: ParsedIngress): boolean =>
    deepEqual(ingressReader(parsed.ingress, /* isLastGood */ true).features, parsed.features)
  const isUnchanged = (neighbour: Ingress): boolean =>
    isSameIngress(neighbour, getObjectByKey(snapshot.ingresses, keyOf(neighbour)) ?? {})
  return rejectedVersions.every(({ parsed }) => hasSameFeatures(parsed)) && ingressesSharingHosts.every(isUnchanged)
}
