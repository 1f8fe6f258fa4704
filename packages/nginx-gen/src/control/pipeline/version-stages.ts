// The pipeline stages that decide, for each Ingress, which version is translated and which of its host names it may
// use. The pipeline is incremental: a stage runs once per key, such as an Ingress's `namespace/name`, and writes its
// results to tables. Such a run (a *cell*) is repeated when a table entry that it read changes, or when its key is
// added to the stage's `dirtyKeys` set. `getAllUntracked` returns a key's values without creating that dependency.
//
// The chosen version is the Ingress as it is in the cluster, the last one that nginx accepted (`last-good`), or a
// *closed version*, a substitute whose paths answer 503. See choose-version.ts.

import { deepEqual, type Ingress, keyOf, type Problem, printRef, refOf } from '@kubewire/kube-model'
import { buildIngressClaimant, type HostClaimant } from '../../read/claims/claims.ts'
import { planOwnerRecord, readRecordedOwners } from '../../read/claims/owner-record.ts'
import { competesWithAliases, decideAliasOwnership, decideHostOwnership } from '../../read/claims/ownership.ts'
import { rejectedListeners } from '../../read/claims/without-claims.ts'
import { restrictIngress } from '../../read/translate/allowed-part.ts'
import { findIngressesOverBlockLimit, needsServerBlocks, serverBlockLimit } from '../../read/translate/block-budget.ts'
import { closedMarkerOf } from '../../read/translate/closed-version.ts'
import type { ParsedIngress } from '../../read/translate/drafts.ts'
import type { PipelineStage, PipelineTable } from '../graph/graph.ts'
import { chooseVersion } from './choose-version.ts'
import { addExtensionStage } from './extension-stage.ts'
import { describeFallback } from './fallback-versions.ts'
import type { ChosenIngress } from './outputs.ts'
import type { StageContext } from './stage-parts.ts'

/** The stages that `Pipeline` itself schedules to rerun. */
export interface VersionStages {
  /** One cell for each Ingress, keyed by `namespace/name`. */
  readonly ingressStage: PipelineStage
  readonly ownershipStage: PipelineStage
  claimants(): readonly HostClaimant[]
}

/**
 * Adds the stage of extension-stage.ts to the graph, and these four:
 *
 * 1. `ingresses` chooses the version of each Ingress.
 * 2. `ownership` decides which object gets each host name.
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
  const noteExtensionError = addExtensionStage(parts, versions)

  const ingressStage = graph.stage('ingresses', (key) => {
    const { inCluster, chosen } = chooseVersion(key, parts)
    if (inCluster === undefined) return
    if (chosen?.version !== 'wanted' && chosen?.version !== 'last-good') noteExtensionError(inCluster)
    const { annotationsPrefix, hostOwnership } = settings().context.options
    const claimant = claimantOf(inCluster, chosen, annotationsPrefix, hostOwnership)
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
    // `rejectedClaims` has the names that each object loses, and `owners` the winners, which a ConfigMap records.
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
    if (exceedsServerBlockLimit) {
      const outcome = describeFallback(inCluster, parsed.ingress, settings().context)
      outputs.ingressesToTranslate.put(key, { inCluster, version, parsed, outcome })
      return
    }
    outputs.ingressesToTranslate.put(key, { ...chosen, parsed })
    // A closed version never becomes the last good version. It keeps the one that there is.
    const ingress = version === 'wanted' ? chosen.parsed.ingress : chosen.lastGood
    const isDenied = version === 'closed' || version === 'closed-prefixes'
    if (ingress !== undefined) outputs.servedIngresses.put(key, { ingress, inCluster, isDenied })
  })
  return { ingressStage, ownershipStage, claimants: allClaimants }
}

/** An Ingress claims the names of its current version, and those of a last good version that are still served. */
function claimantOf(
  inCluster: Ingress,
  chosen: ChosenIngress | undefined,
  prefix: string,
  hostOwnership: boolean | undefined,
): HostClaimant {
  if (chosen?.lastGood === undefined) return buildIngressClaimant(inCluster, prefix)
  if (chosen.version !== 'last-good') {
    const servesOldNames = closedMarkerOf(chosen.parsed.ingress)?.versions !== undefined
    return buildIngressClaimant(inCluster, prefix, servesOldNames ? chosen.lastGood : inCluster)
  }
  // Without a record of owners, a new alias that is not served would take the name from a younger Ingress.
  return buildIngressClaimant(hostOwnership ? inCluster : chosen.lastGood, prefix, chosen.lastGood)
}
