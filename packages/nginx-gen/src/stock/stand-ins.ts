// Denials for the Ingresses with access rules that never reach the translation whole: those that cannot be read, those with
// an invalid host or path, and those of an unknown class. Their requests would otherwise go to another Ingress.

import { type ClusterSnapshot, type Ingress, type IngressPath, keyOf, type Problem } from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import type { Unread } from '@kubewire/kube-model/internal/input'
import { leftOutProblems } from '../generate/left-out.ts'
import { denialOf, effectOfDenial, strictDenialOf } from '../read/translate/denial.ts'
import type { ReadContext } from '../read/translate/drafts.ts'
import { ownClass, selectIngresses } from '../read/translate/select.ts'
import { type Salvaged, type SalvagedRule, salvageIngress } from './salvage-ingress.ts'

type Context = Pick<ReadContext, 'snapshot' | 'options' | 'settings'>

/** A denial, which replaces an Ingress of its name, and the problem that caused it. */
export interface StandIn {
  readonly denial: Ingress
  readonly problem: Problem
}

/** The snapshot has the Ingresses that could be read. */
export function standIns(unread: readonly Unread[], context: Context): readonly StandIn[] {
  const { snapshot, options } = context
  const { value: served, problems: invalid } = selectIngresses(snapshot, options)
  const unselected = [...invalid, ...leftOutProblems(snapshot, options)].flatMap((problem): Unread | [] => {
    const source = snapshot.ingresses.get(problem.object.name, problem.object.namespace)
    return source === undefined ? [] : { source, problem }
  })
  const taken = new Set(served.map(keyOf))
  return [...unread, ...unselected].flatMap(({ source, problem, hasMisplacedProtection }): StandIn | [] => {
    const found = salvageIngress(source)
    const salvaged = found && hasMisplacedProtection ? { ...found, hasAllAnnotations: false } : found
    const denial = salvaged && denialFor(withFreeName(salvaged, taken), served, context)
    if (denial === undefined) return []
    const hosts = [...new Set(denial.spec?.rules?.map(({ host }) => host || 'the catch-all host'))].join(', ')
    const effect = `${effectOfDenial(denial)} (${hosts})`
    return { denial, problem: { ...problem, effect: 'denies', fallback: `${problem.fallback}; ${effect}` } }
  })
}

function denialFor(salvaged: Salvaged, served: readonly Ingress[], context: Context): Ingress | undefined {
  const { snapshot, options } = context
  const { ingress, hasAllAnnotations } = salvaged
  const isOurs = ownClass(snapshot, options)(ingress)
  if (!isOurs && isDeclaredClass(ingress, snapshot)) return undefined

  const neighbours = served.filter(({ metadata }) => metadata?.namespace === ingress.metadata?.namespace)
  const rules = salvaged.rules.flatMap(({ hosts, paths }) => {
    if (hosts === undefined) return guessedRules({ hosts: neighbours.flatMap(hostsOf), paths }, served)
    return isOurs
      ? hosts.map((host) => ({ host, http: { paths: paths ?? [] } }))
      : guessedRules({ hosts, paths }, served)
  })
  if (rules.length === 0) return undefined

  const annotations = { ...ingress.metadata?.annotations, 'kubernetes.io/ingress.class': options.ingressClass }
  const own = {
    ...ingress,
    metadata: { ...ingress.metadata, annotations },
    spec: { rules, tls: ingress.spec?.tls ?? [] },
  }
  const usual = denialOf(own, context)
  if (usual === undefined && hasAllAnnotations) return undefined
  const closesHosts = !hasAllAnnotations || salvaged.rules.some(({ paths }) => paths === undefined)
  // Of the two guards, this one holds whatever the other Ingresses of the host say.
  return closesHosts ? strictDenialOf(own, context, 'client-certificates') : usual
}

/** Rules that may not be ours. They cover only hosts that are served, and take no path from an Ingress that has it. */
function guessedRules(
  { hosts = [], paths }: SalvagedRule,
  served: readonly Ingress[],
): readonly { readonly host: string; readonly http: { readonly paths: readonly IngressPath[] } }[] {
  const servedRules = served.flatMap(({ spec }) => spec?.rules ?? [])
  return [...new Set(hosts)].flatMap((host) => {
    if (!served.some((one) => hostsOf(one).some((pattern) => takesHost(pattern, host)))) return []
    const own = servedRules.filter((rule) => (rule.host ?? '') === host).flatMap(({ http }) => http?.paths ?? [])
    const free = paths?.filter(({ path }) => !own.some((one) => one.path === path))
    return free?.length === 0 ? [] : { host, http: { paths: free ?? [] } }
  })
}

function hostsOf({ spec }: Ingress): readonly string[] {
  return spec?.rules?.map(({ host = '' }) => host) ?? ['']
}

function takesHost(pattern: string, host: string): boolean {
  return pattern === '' || pattern === host || (pattern.startsWith('*.') && host.endsWith(pattern.slice(1)))
}

function isDeclaredClass(ingress: Ingress, { ingressClasses }: ClusterSnapshot): boolean {
  return typeof ingressClasses.get(classOf(ingress) ?? '')?.spec?.controller === 'string'
}

/** A name that could not be read must not replace an Ingress that is served, nor another denial. */
function withFreeName(salvaged: Salvaged, taken: Set<string>): Salvaged {
  let { ingress } = salvaged
  while (taken.has(keyOf(ingress)))
    ingress = { ...ingress, metadata: { ...ingress.metadata, name: `${ingress.metadata?.name}-${taken.size}` } }
  taken.add(keyOf(ingress))
  return { ...salvaged, ingress }
}
