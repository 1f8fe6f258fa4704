// The pipeline stages that decide, for each Ingress, which version is translated and which of its host names it may
// use. The pipeline is incremental: a stage runs once per key, such as an Ingress's `namespace/name`, and writes its
// results to tables. Such a run (a *cell*) is repeated when a table entry that it read changes, or when its key is
// added to the stage's `dirty` set. `peek` returns a key's values without creating that dependency.
//
// If the current version is invalid or quarantined (rejected by nginx), the last good version is used. Failing that, an
// Ingress with access rules is replaced by a *denial*, whose paths answer 503 instead of falling through to another
// Ingress.
//
// Throughout, `wanted` is the Ingress as it is in the cluster, and `reader` parses and validates a version of it.

import { deepEqual, type Ingress, keyOf, objectKey, type Problem, printRef, refOf } from '@kubewire/kube-model'
import { keepsLastGood } from '../../generate/translate-cluster.ts'
import { type Claimant, ingressClaimant } from '../../read/claims/claims.ts'
import { planOwnerRecord, recordedOwners } from '../../read/claims/owner-record.ts'
import { competesWithAliases, decideAliases, decideOwnership } from '../../read/claims/ownership.ts'
import { rejectedListeners } from '../../read/claims/without-claims.ts'
import { allowedPart } from '../../read/translate/allowed-part.ts'
import { blockLimit, needsServerBlocks, overBlockBudget } from '../../read/translate/block-budget.ts'
import { denialOf } from '../../read/translate/denial.ts'
import type { ParsedIngress } from '../../read/translate/drafts.ts'
import { gainsProtection } from '../access/host-changes.ts'
import type { PipelineStage, PipelineTable } from '../graph/graph.ts'
import { objectOf } from '../graph/inputs.ts'
import type { IngressVersion, QuarantinedIngress } from '../quarantine/quarantine.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import { diagnoseClass } from './diagnostics.ts'
import type { ChosenIngress } from './outputs.ts'
import type { PipelineSettings, StageParts } from './stage-parts.ts'

/** The stages that `Pipeline` itself schedules to rerun. */
export interface VersionStages {
  /** One cell for each Ingress, keyed by `namespace/name`. */
  readonly ingresses: PipelineStage
  readonly ownership: PipelineStage
  claimants(): readonly Claimant[]
}

/**
 * Adds four stages to the graph:
 *
 * 1. `ingresses` chooses the version of each Ingress.
 * 2. `ownership` decides which object gets each host name.
 * 3. `block-budget` finds the Ingresses that exceed their namespace's limit on nginx server blocks.
 * 4. `allowed-ingresses` publishes the part of each chosen version that 2 and 3 allow.
 */
export function addVersionStages(parts: StageParts): VersionStages {
  const { graph, outputs, settings } = parts
  const versions = graph.table<ChosenIngress>({ onChange: (key) => allowedStage.dirty.add(key) })
  // A claimant is an object together with the host names that it wants to use.
  const claimants = graph.table<Claimant>({ isEqual: deepEqual })
  // The Ingresses that need a server block, by namespace.
  const needingServerBlocks = graph.table<ParsedIngress>({ onChange: (namespace) => budgetStage.dirty.add(namespace) })
  const overBudget: PipelineTable<true> = graph.table()
  const allClaimants = (): readonly Claimant[] => [...claimants.values(), ...outputs.gatewayClaimants.values()]

  const ingresses = graph.stage('ingresses', (key) => {
    const { wanted, chosen } = chooseVersion(key, parts)
    if (wanted === undefined) return
    const { annotationsPrefix, hostOwnership } = settings().context.options
    const served = chosen?.version === 'last-good' ? chosen.parsed.ingress : wanted
    const claimant = ingressClaimant(wanted, annotationsPrefix, served)
    // `--host-ownership` reserves host names for their owners. Without it, only exact `server-alias` names can be lost.
    if (hostOwnership || claimant.claims.some(competesWithAliases)) claimants.put(key, claimant)
    if (chosen === undefined) return
    versions.put(key, chosen)
    if (needsServerBlocks(chosen.parsed, annotationsPrefix))
      needingServerBlocks.put(chosen.parsed.namespace, chosen.parsed)
  })
  const ownership = graph.stage('ownership', () => {
    const { snapshot, options } = settings().context
    if (!options.hostOwnership && claimants.values().length === 0) return
    // `rejected` has the names that each object loses, and `owners` the winners, which a ConfigMap records.
    // `foreignHosts` lists, for each namespace, the host names that belong to others. A Gateway API route without
    // hostnames must not receive requests for them.
    const { rejected, owners, foreignHosts } = options.hostOwnership
      ? decideOwnership(allClaimants(), recordedOwners(snapshot, options))
      : decideAliases(allClaimants())
    for (const [object, claims] of rejected) outputs.rejectedClaims.put(object, claims)
    for (const listener of rejectedListeners(rejected)) outputs.takenListeners.put(listener.id, listener)
    for (const [namespace, names] of foreignHosts) outputs.foreignHosts.put(namespace, names)
    const write = options.hostOwnership ? planOwnerRecord(owners, snapshot, options) : undefined
    if (write !== undefined) outputs.ownerRecord.put('', write)
  })
  const budgetStage = graph.stage('block-budget', (namespace) => {
    const limit = blockLimit(settings().context.options)
    for (const { ingress } of overBlockBudget(needingServerBlocks.peek(namespace), limit))
      overBudget.put(keyOf(ingress), true)
  })
  const allowedStage = graph.stage('allowed-ingresses', (key) => {
    const [chosen] = versions.peek(key)
    if (chosen === undefined) return
    const { wanted, version } = chosen
    const rejected = outputs.rejectedClaims.get(printRef(refOf(wanted, 'Ingress'))) ?? []
    const isOverBudget = overBudget.get(key) !== undefined
    const problems: Problem[] = []
    const parsed = allowedPart(chosen.parsed, { rejected, isOverBudget }, settings(), problems)
    outputs.putProblems(problems)
    if (parsed === undefined) return
    outputs.translated.put(key, { wanted, version, parsed })
    // Only a version that is really served may later become the last good one, so denials are not recorded.
    const isDenial = version === 'denial' || version === 'prefix-denial'
    if (!isDenial && !isOverBudget) outputs.served.put(key, { ingress: chosen.parsed.ingress, wanted })
  })
  return { ingresses, ownership, claimants: allClaimants }
}

/**
 * Chooses the first usable version of an Ingress: the current one, the last good one, or a denial.
 *
 * `wanted` is absent if the Ingress does not exist or is not this controller's. `chosen` is absent if no version is
 * usable.
 */
function chooseVersion(key: string, parts: StageParts): { wanted?: Ingress; chosen?: ChosenIngress } {
  const { view, quarantine, outputs } = parts
  const settings = parts.settings()
  const { context, reader, isSelected } = settings
  const wanted = objectOf(view.snapshot().ingresses, key)
  // This also releases the Ingress from quarantine if it is deleted or changed, or if its inputs have changed.
  const quarantined = quarantine.ofIngress(key, wanted, (entry) => hasSameInputs(entry, settings))
  if (wanted === undefined) return {}
  const selectionProblems: Problem[] = []
  const current = isSelected(wanted, selectionProblems) ? reader(wanted) : undefined
  const belongsToOtherClass = current === undefined && selectionProblems.length === 0
  if (belongsToOtherClass) {
    outputs.putDiagnostics(diagnoseClass(wanted, context))
    return {}
  }
  outputs.putProblems([...selectionProblems, ...(current?.problems ?? [])])

  // `isRefused` marks an invalid version. While the TLS Secret of a valid one is still being fetched, only the last
  // good version may be served.
  const isWaitingForSecret = current?.isRefused === false && awaitsCertificate(wanted, parts)
  // With `isLastGood`, a version is exempt from the ConfigMap's annotation risk level and word blocklist.
  const parseFallback = (ingress: Ingress | undefined): ParsedIngress | undefined =>
    ingress && reader(ingress, /* isLastGood */ true)
  const parseLastGood = (): ParsedIngress | undefined => {
    // `keepsLastGood` is false only for a catch-all Ingress that `--disable-catch-all` forbids.
    if (!selectionProblems.every(keepsLastGood)) return undefined
    const lastGood = quarantine.lastGoodOf(wanted, context)
    if (lastGood === undefined || !isSelected(lastGood, /* problems */ [])) return undefined
    const parsed = parseFallback(lastGood)
    if (quarantined === undefined || parsed === undefined || current === undefined) return parsed
    // Do not fall back to a version that lacks an access check which the quarantined version adds.
    return gainsProtection(parsed, current, context) ? undefined : parsed
  }
  const parseVersion: { readonly [V in IngressVersion]: () => ParsedIngress | undefined } = {
    wanted: () => (isWaitingForSecret ? undefined : current),
    'last-good': parseLastGood,
    denial: () => (isWaitingForSecret ? undefined : parseFallback(denialOf(wanted, context))),
    // The last resort: a denial in which each regex is shortened to its literal prefix, in case nginx cannot compile
    // it.
    'prefix-denial': () => (isWaitingForSecret ? undefined : parseFallback(denialOf(wanted, context, 'prefixes'))),
  }
  for (const version of ['wanted', 'last-good', 'denial', 'prefix-denial'] as const) {
    if (quarantined?.rejected.some((rejected) => rejected.version === version)) continue
    const parsed = parseVersion[version]()
    if (parsed?.isRefused === false) return { wanted, chosen: { wanted, version, parsed } }
  }
  return { wanted }
}

/**
 * Reports whether a TLS Secret of the Ingress has not been fetched yet. Looking a Secret up starts its fetch, so all of
 * them are looked up first.
 */
function awaitsCertificate({ metadata, spec }: Ingress, { view, settings }: StageParts): boolean {
  const names = (spec?.tls ?? []).map(({ secretName = '' }) => secretName)
  for (const name of names) settings().snapshot.secrets.get(name, metadata?.namespace)
  return names.some((name) => view.unreadSecrets().has(objectKey(metadata?.namespace, name)))
}

/**
 * Reports whether the inputs of a quarantined Ingress are unchanged: the objects that its rejected versions refer to,
 * and the other Ingresses on its hosts. A change to a referenced object is detected by parsing the version again and
 * comparing its annotation values (`features`). These reads also make the calling cell rerun when an input changes.
 */
function hasSameInputs({ rejected, neighbours }: QuarantinedIngress, { reader, snapshot }: PipelineSettings): boolean {
  const hasSameFeatures = (parsed: ParsedIngress): boolean =>
    deepEqual(reader(parsed.ingress, /* isLastGood */ true).features, parsed.features)
  const isUnchanged = (neighbour: Ingress): boolean =>
    isSameIngress(neighbour, objectOf(snapshot.ingresses, keyOf(neighbour)) ?? {})
  return rejected.every(({ parsed }) => hasSameFeatures(parsed)) && neighbours.every(isUnchanged)
}
