// Translates a whole cluster snapshot, in one pass, into the model from which nginx.conf is rendered. Used by
// `translateIngresses`, `generateNginx`, the admission webhook and the offline tools; the running controller uses its
// incremental pipeline instead. The result is deterministic, and invalid user input is reported as problems, never
// thrown.
//
// The steps are: select this controller's Ingresses, parse them, decide which may use which host names, build the
// servers and backends, and add the Gateways. The `base` has what depends only on the flags and the main ConfigMap: the
// `context` (the snapshot, options and settings), and the `ingressReader`, which parses one Ingress. A function that
// takes `problems` appends to that list.

import {
  type ClusterSnapshot,
  compareText,
  type Ingress,
  type ObjectRef,
  type Problem,
  printRef,
} from '@kubewire/kube-model'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import { buildIngressClaimant, type HostClaimant } from '../read/claims/claims.ts'
import { readRecordedOwners } from '../read/claims/owner-record.ts'
import { decideAliasOwnership, decideHostOwnership, type HostOwnershipDecision } from '../read/claims/ownership.ts'
import { defaultExtendedOptions, type ExtendedOptions } from '../read/model/extended-options.ts'
import type { Model } from '../read/model/model.ts'
import { restrictIngress } from '../read/translate/allowed-part.ts'
import { buildDefaultBackend, finishBackend } from '../read/translate/backends.ts'
import { findIngressesOverBlockLimit, needsServerBlocks, serverBlockLimit } from '../read/translate/block-budget.ts'
import { buildClosedVersionIfProtected, closedMarkerOf } from '../read/translate/closed-version.ts'
import type { ParsedIngress } from '../read/translate/drafts.ts'
import { indexEndpointSlices } from '../read/translate/endpoints.ts'
import { type ParsedGateways, readGateways } from '../read/translate/gateway.ts'
import {
  buildModelFromParts,
  type TranslationBase,
  translateBase,
  translateHosts,
} from '../read/translate/model-parts.ts'
import { compareIngresses, selectIngresses } from '../read/translate/select.ts'
import { readStreamServices } from '../read/translate/stream.ts'
import { withGateways } from './with-gateways.ts'

/** The result of a translation: the model (`value`), the problems found, and which Ingresses are served. */
export interface Translation {
  readonly value: Model
  readonly problems: readonly Problem[]
  /** The controller's Ingresses that are served, oldest first. */
  readonly accepted: readonly ObjectRef[]
  /**
   * The controller's Ingresses that are rejected because of their content. A controller may keep serving their last
   * valid version.
   */
  readonly refused: readonly ObjectRef[]
}

/** Translates successive snapshots of a cluster. Create one with `createTranslator`. */
export interface Translator {
  translate(snapshot: ClusterSnapshot): Translation
}

/**
 * Translates the Ingresses and Gateway API objects of a cluster into the model, from which nginx.conf and the shared
 * memory data are generated.
 *
 * An invalid Ingress or annotation never affects other Ingresses. It is rejected, answered with 503 or ignored,
 * depending on the annotation's definition.
 *
 * @param snapshot - the cluster's objects; the main ConfigMap is the one that `options.configMap` names
 * @param options - the controller's flags; missing ones have the defaults of ingress-nginx
 * @returns the model, with all problems found (`NGX_*`)
 * @see ingress-nginx 1.15 internal/ingress/controller
 */
export function translateCluster(snapshot: ClusterSnapshot, options: Partial<ExtendedOptions> = {}): Translation {
  return translateWithSteps(snapshot, options, { readGateways, withGateways })
}

/**
 * The translation steps for Gateway API. `translateWithSteps` takes them as an argument instead of calling the imports,
 * so that a bundler can omit them from a program that only uses `generateNginx`.
 */
interface GatewaySteps {
  readonly readGateways: typeof readGateways
  readonly withGateways: typeof withGateways
}

/** Implements `translateCluster`. Without `steps`, only Ingresses are translated. */
export function translateWithSteps(
  snapshot: ClusterSnapshot,
  options: Partial<ExtendedOptions>,
  steps?: GatewaySteps,
): Translation {
  const base = buildTranslationBase(snapshot, options)
  const { context, ingressReader } = base
  const { selected, invalid, problems: selectionProblems } = selectControllerIngresses(context)
  const parsedIngresses = selected.map((ingress) => ingressReader(ingress))
  const problems = [
    ...base.settingProblems,
    ...selectionProblems,
    ...parsedIngresses.flatMap((parsed) => parsed.problems),
  ]
  const candidates = withClosedVersions(parsedIngresses, invalid, base)
  const gateways = steps?.readGateways(context, ingressReader)
  // A claimant is an object that wants to use host names.
  const claimants = joinClaimants([...selected, ...invalid], gateways, context.options.annotationsPrefix)
  // `ownership` says which namespace may use each host name, given the owners already recorded in the cluster. Without
  // `--host-ownership`, only `server-alias` names can be rejected.
  const ownership = context.options.hostOwnership
    ? decideHostOwnership(claimants, readRecordedOwners(snapshot, options))
    : decideAliasOwnership(claimants)
  const { allowedIngresses, overLimitIngresses } = applyOwnershipAndLimits(candidates, ownership, base, problems)
  const endpointSlicesOf = indexEndpointSlices(snapshot)
  const defaultBackend = buildDefaultBackend(context, endpointSlicesOf, problems)
  const hosts = translateHosts(allowedIngresses, base, { defaultBackend, endpointSlicesOf }, problems)
  problems.push(...base.referenceProblems)
  const translation: Translation = {
    value: {
      ...buildModelFromParts(base, hosts),
      backends: [...hosts.backends.values()].map(finishBackend).sort((a, b) => compareText(a.name, b.name)),
      stream: readStreamServices(context, endpointSlicesOf, problems),
    },
    problems,
    // Omits the closed versions, which are not real Ingresses.
    accepted: hosts.ingresses.filter((parsed) => !closedMarkerOf(parsed.ingress)).map((parsed) => parsed.ref),
    refused: listRefused(selectionProblems, parsedIngresses, overLimitIngresses),
  }
  return steps && gateways ? steps.withGateways(translation, gateways, ownership, base, endpointSlicesOf) : translation
}

/**
 * Keeps the part of each Ingress that host ownership and the limit on server blocks allow. Also returns the Ingresses
 * that exceed that limit.
 */
function applyOwnershipAndLimits(
  candidates: readonly ParsedIngress[],
  ownership: HostOwnershipDecision,
  base: TranslationBase,
  problems: Problem[],
): { readonly allowedIngresses: readonly ParsedIngress[]; readonly overLimitIngresses: ReadonlySet<ParsedIngress> } {
  const overLimitIngresses = overServerBlockLimit(candidates, base.context.options)
  const allowedIngresses = candidates.flatMap((parsed) => {
    const decisions = {
      rejectedClaims: ownership.rejectedClaims.get(printRef(parsed.ref)) ?? [],
      exceedsServerBlockLimit: overLimitIngresses.has(parsed),
    }
    return restrictIngress(parsed, decisions, base, problems) ?? []
  })
  return { allowedIngresses, overLimitIngresses }
}

/** Returns the rejected Ingresses whose last valid version a controller may keep serving. */
function listRefused(
  selectionProblems: readonly Problem[],
  parsedIngresses: readonly ParsedIngress[],
  overLimitIngresses: ReadonlySet<ParsedIngress>,
): readonly ObjectRef[] {
  return [
    ...selectionProblems.filter(mayKeepLastValidVersion).map(({ object }) => object),
    ...parsedIngresses
      .filter((parsed) => parsed.isRejected || overLimitIngresses.has(parsed))
      .map((parsed) => parsed.ref),
  ]
}

/**
 * Returns the valid Ingresses, oldest first, with a "closed version" in place of each rejected one that has access
 * rules. A closed version answers 503 on the same paths. Otherwise the requests could fall through to an Ingress that
 * lacks those rules.
 *
 * @param invalid - the Ingresses that were rejected before they were parsed
 */
function withClosedVersions(
  parsedIngresses: readonly ParsedIngress[],
  invalid: readonly Ingress[],
  { context, ingressReader }: TranslationBase,
): readonly ParsedIngress[] {
  const rejected = parsedIngresses.filter((parsed) => parsed.isRejected).map((parsed) => parsed.ingress)
  const closedVersions = [...invalid, ...rejected]
    .flatMap((ingress) => buildClosedVersionIfProtected(ingress, context) ?? [])
    .map((closedVersion) => ingressReader(closedVersion))
  return [...parsedIngresses, ...closedVersions]
    .filter((parsed) => !parsed.isRejected)
    .sort((a, b) => compareIngresses(a.ingress, b.ingress))
}

/** Returns the Ingresses that exceed `--max-server-blocks`, which applies to each namespace. */
function overServerBlockLimit(candidates: readonly ParsedIngress[], options: ExtendedOptions): Set<ParsedIngress> {
  const needingBlocks = Map.groupBy(
    candidates.filter((parsed) => needsServerBlocks(parsed, options.annotationsPrefix)),
    (parsed) => parsed.namespace,
  )
  return new Set(
    [...needingBlocks.values()].flatMap((ingresses) =>
      findIngressesOverBlockLimit(ingresses, serverBlockLimit(options)),
    ),
  )
}

/**
 * Returns the objects that claim (want to use) host names, with their claims: the controller's Ingresses, valid or not,
 * and the Gateway API objects on the same address.
 */
export function readHostClaimants(
  snapshot: ClusterSnapshot,
  options: Partial<ExtendedOptions>,
): readonly HostClaimant[] {
  const { context, ingressReader } = buildTranslationBase(snapshot, options)
  const { selected, invalid } = selectControllerIngresses(context)
  return joinClaimants(
    [...selected, ...invalid],
    readGateways(context, ingressReader),
    context.options.annotationsPrefix,
  )
}

function joinClaimants(
  ingresses: readonly Ingress[],
  gateways: ParsedGateways | undefined,
  prefix: string,
): readonly HostClaimant[] {
  return [...ingresses.map((ingress) => buildIngressClaimant(ingress, prefix)), ...(gateways?.claimants ?? [])]
}

/** Translates the part of the model that depends only on the flags and the main ConfigMap. */
function buildTranslationBase(snapshot: ClusterSnapshot, options: Partial<ExtendedOptions>): TranslationBase {
  const [namespace = '', name = ''] = (options.configMap ?? '').split('/')
  const data = name === '' ? undefined : snapshot.configMaps.get(name, namespace)?.data
  return translateBase(snapshot, { ...defaultExtendedOptions, ...withoutUndefined(options) }, data)
}

/**
 * Returns the Ingresses of this controller's class. `selected` has those that `selectIngresses` accepts, and `invalid`
 * those that it rejects, for example a catch-all Ingress under `--disable-catch-all`.
 */
function selectControllerIngresses({ snapshot, options }: TranslationBase['context']): {
  readonly selected: readonly Ingress[]
  readonly invalid: readonly Ingress[]
  readonly problems: readonly Problem[]
} {
  const { value: selected, problems } = selectIngresses(snapshot, options)
  // `selectIngresses` reports each rejected Ingress as a problem.
  const invalid = problems.flatMap(({ object }) => snapshot.ingresses.get(object.name, object.namespace) ?? [])
  return { selected, invalid, problems }
}

/**
 * Reports whether an Ingress that `selectIngresses` rejected with this problem may keep serving its last valid version.
 * A catch-all Ingress that `--disable-catch-all` forbids may not. Only that problem has the path `spec.defaultBackend`.
 */
export function mayKeepLastValidVersion({ path }: Problem): boolean {
  return path !== 'spec.defaultBackend'
}
