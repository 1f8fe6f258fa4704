// Builds a replacement ("closed version") for an Ingress that may have access rules but would be dropped before
// translation. The closed version rejects the requests for the same paths, which could otherwise reach another,
// unprotected Ingress. An Ingress is dropped if it is malformed, has an invalid host or path, or has a mistyped class.

import { type Ingress, type IngressPath, keyOf, type Problem } from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import type { UnreadableInput } from '@kubewire/kube-model/internal/input'
import { unselectedIngressProblems } from '../generate/unselected-problems.ts'
import {
  buildClosedVersionIfProtected,
  buildStrictClosedVersion,
  describeClosedVersion,
} from '../read/translate/closed-version.ts'
import type { ReadContext } from '../read/translate/drafts.ts'
import { ownClass, selectIngresses } from '../read/translate/select.ts'
import { createMistypedClassTest } from './mistyped-class.ts'
import { type SalvagedIngress, type SalvagedRule, salvageIngress } from './salvage-ingress.ts'

type Context = Pick<ReadContext, 'snapshot' | 'options' | 'settings'>

/**
 * A closed version and the problem that made it necessary. The closed version has the dropped Ingress's name, if that
 * is free.
 */
export interface DenyingReplacement {
  readonly closedVersion: Ingress
  readonly problem: Problem
}

/**
 * Returns the closed versions for the objects that could not be parsed, and for the Ingresses in the snapshot that
 * are invalid or have a mistyped class.
 */
export function buildDenyingReplacements(
  unparsedObjects: readonly UnreadableInput[],
  context: Context,
): readonly DenyingReplacement[] {
  const { snapshot, options } = context
  const { value: served, problems: invalidFieldProblems } = selectIngresses(snapshot, options)
  const hasMistypedClass = createMistypedClassTest(context)
  // `unselectedIngressProblems` reports the Ingresses that are ignored, for example because of their class.
  const unselected = pairWithIngresses(unselectedIngressProblems(snapshot, options), context)
  const mistyped = unselected.filter(({ source }) => hasMistypedClass(source))
  const candidates: readonly UnreadableInput[] = [
    ...unparsedObjects,
    ...pairWithIngresses(invalidFieldProblems, context),
    ...mistyped,
  ]
  if (candidates.length === 0) return []
  const usedKeys = new Set(served.map(keyOf))
  const hasOwnClass = ownClass(snapshot, options)
  const servedIndex = indexServed(served)
  const replacements: DenyingReplacement[] = []
  for (const candidate of candidates) {
    const { problem } = candidate
    // Recovers the annotations, hosts and paths as far as possible. Unknown `hosts` or `paths` are `undefined`.
    const salvaged = salvageIngress(candidate)
    if (salvaged === undefined) continue
    const { ingress } = salvaged
    // Skip an Ingress that clearly belongs to another controller.
    const mayHaveOwnClass = hasOwnClass(ingress) || hasMistypedClass(ingress)
    if (classOf(ingress) && !mayHaveOwnClass) continue
    const closedVersion = buildClosedVersion(reserveUniqueName(salvaged, usedKeys), servedIndex, context)
    if (closedVersion === undefined) continue
    const hosts = [...new Set(closedVersion.spec?.rules?.map(({ host }) => host || 'the catch-all host'))].join(', ')
    const effect = `${describeClosedVersion(closedVersion)} (${hosts})`
    replacements.push({
      closedVersion,
      problem: { ...problem, effect: 'denies', fallback: `${problem.fallback}; ${effect}` },
    })
  }
  return replacements
}

/** Pairs each problem with the Ingress that it is about, and skips it if there is no such Ingress. */
function pairWithIngresses(
  problems: readonly Problem[],
  { snapshot }: Context,
): { source: Ingress; problem: Problem }[] {
  return problems.flatMap((problem) => {
    const source = snapshot.ingresses.get(problem.object.name, problem.object.namespace)
    return source === undefined ? [] : { source, problem }
  })
}

/** The Ingresses that are served, by namespace, and their rules by host. The host `''` is the catch-all. */
interface ServedIngresses {
  readonly byNamespace: ReadonlyMap<string | undefined, readonly Ingress[]>
  readonly byHost: ReadonlyMap<string, readonly NonNullable<NonNullable<Ingress['spec']>['rules']>[number][]>
}

function indexServed(served: readonly Ingress[]): ServedIngresses {
  return {
    byNamespace: Map.groupBy(served, ({ metadata }) => metadata?.namespace),
    byHost: Map.groupBy(
      // An Ingress without rules counts as one rule for the catch-all host.
      served.flatMap(({ spec }) => spec?.rules ?? [{}]),
      ({ host }) => host ?? '',
    ),
  }
}

/**
 * Builds the closed version from what could be recovered of an Ingress. Returns `undefined` if there is no host to
 * deny, if it is a canary, or if all its annotations were readable and none is an access rule.
 */
function buildClosedVersion(salvaged: SalvagedIngress, served: ServedIngresses, context: Context): Ingress | undefined {
  const { options } = context
  const { ingress, hasAllAnnotations } = salvaged
  const rules = rulesToDeny(salvaged, served, context)
  if (rules.length === 0) return undefined

  const annotations = { ...ingress.metadata?.annotations, 'kubernetes.io/ingress.class': options.ingressClass }
  const withOwnClass = {
    ...ingress,
    metadata: { ...ingress.metadata, annotations },
    spec: { rules, tls: ingress.spec?.tls ?? [] },
  }
  // `closedPaths` is `undefined` if the Ingress has no access rule.
  const closedPaths = buildClosedVersionIfProtected(withOwnClass, context)
  if (closedPaths === undefined && hasAllAnnotations) return undefined
  const deniesWholeHosts = !hasAllAnnotations || salvaged.rules.some(({ paths }) => paths === undefined)
  // If some annotations or paths are unknown, block the hosts entirely.
  return deniesWholeHosts ? buildClosedHosts(withOwnClass, context) : closedPaths
}

/**
 * Builds a closed version that answers every request for the Ingress's hosts with 403. It is the one used for hosts
 * that require client certificates. Unlike the `server-snippet` closed version, it works regardless of the host's other
 * Ingresses.
 */
function buildClosedHosts(ingress: Ingress, context: Context): Ingress | undefined {
  return buildStrictClosedVersion(ingress, context, 'client-certificates')
}

type DeniedRule = { readonly host: string; readonly http: { readonly paths: readonly IngressPath[] } }

/** Returns the recovered rules as they are if their host and class are certain, and a cautious guess otherwise. */
function rulesToDeny(
  { ingress, rules }: SalvagedIngress,
  served: ServedIngresses,
  context: Context,
): readonly DeniedRule[] {
  const hasOwnClass = ownClass(context.snapshot, context.options)(ingress)
  const inSameNamespace = served.byNamespace.get(ingress.metadata?.namespace) ?? []
  return rules.flatMap(({ hosts, paths }) => {
    // If the host is unknown, assume that it is one of those that the namespace already serves.
    if (hosts === undefined) return guessedRules({ hosts: inSameNamespace.flatMap(hostsOf), paths }, served)
    if (!hasOwnClass) return guessedRules({ hosts, paths }, served)
    return hosts.map((host) => ({ host, http: { paths: paths ?? [] } }))
  })
}

/**
 * Returns the rules to deny when the host or class of an Ingress is uncertain. Hosts that no served Ingress matches are
 * skipped, because nothing can be exposed there. Paths that a served Ingress defines are skipped so that a guess does
 * not block them. Unknown `paths` give a rule without paths, for which `buildClosedVersion` blocks the whole host.
 */
function guessedRules({ hosts = [], paths }: SalvagedRule, { byHost }: ServedIngresses): readonly DeniedRule[] {
  const rules: DeniedRule[] = []
  for (const host of new Set(hosts)) {
    if (!coveringRuleHosts(host).some((pattern) => byHost.has(pattern))) continue
    if (paths === undefined) {
      rules.push({ host, http: { paths: [] } })
      continue
    }
    const servedPaths = (byHost.get(host) ?? []).flatMap(({ http }) => http?.paths ?? [])
    const unservedPaths = paths.filter(({ path }) => !servedPaths.some((served) => served.path === path))
    if (unservedPaths.length > 0) rules.push({ host, http: { paths: unservedPaths } })
  }
  return rules
}

function hostsOf({ spec }: Ingress): readonly string[] {
  return spec?.rules?.map(({ host = '' }) => host) ?? ['']
}

/** Returns the rule hosts that could match requests for `host`: the catch-all, the host itself, and its wildcards. */
function coveringRuleHosts(host: string): readonly string[] {
  const wildcards = [...host.matchAll(/\./g)].map((dot) => `*${host.slice(dot.index)}`)
  return ['', host, ...wildcards]
}

/**
 * Renames the Ingress until its name is unique. A guessed name must not replace a served Ingress or another closed
 * version.
 */
function reserveUniqueName(salvaged: SalvagedIngress, usedKeys: Set<string>): SalvagedIngress {
  let { ingress } = salvaged
  while (usedKeys.has(keyOf(ingress)))
    ingress = { ...ingress, metadata: { ...ingress.metadata, name: `${ingress.metadata?.name}-${usedKeys.size}` } }
  usedKeys.add(keyOf(ingress))
  return { ...salvaged, ingress }
}
