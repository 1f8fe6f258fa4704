// The verdicts of `explain` on both sides: for each published URL, each Service port, and each workload's use of DNS.
// What NetworkPolicy says about pairs of workloads is in connections.ts.
import { deepEqual, groupBy, printRef, refOf } from '@kubewire/kube-model'
import { clientsOf } from '../engine/connections.ts'
import { withoutClusterDns } from '../engine/dns-hop.ts'
import { decidingHop, type Hop, verdictOf } from '../engine/hop.ts'
import { follow } from '../engine/hops.ts'
import { next, type Plan, split } from '../engine/plan.ts'
import { followPublished, type Publication, publicationsOf } from '../engine/publications.ts'
import { readTarget } from '../engine/read-question.ts'
import { type ExplainOptions, portOf, type Scene, sceneOf } from '../engine/scene.ts'
import { endpointsOf, slicesFor } from '../engine/service-endpoints.ts'
import { closerClaimHop, vendorHop } from '../engine/web-hops.ts'
import { nameOfObject } from '../input/environments.ts'
import type { Input } from '../input/input.ts'
import { podIndex } from '../input/pod-index.ts'
import { usesClusterDns } from '../layers/pod-resolver.ts'
import { type Effect, type EffectChange, leafEffects } from './effect.ts'

/** How verdicts differ. */
export interface VerdictChanges {
  /** They fail now, wholly or in part. */
  readonly cut: readonly EffectChange[]
  /** It is no longer known that their backend or name server is there. */
  readonly doubtful: readonly EffectChange[]
  readonly other: readonly EffectChange[]
  readonly notCompared: readonly string[]
}

/** A connection that exists on both sides. */
interface Asked extends Pick<EffectChange, 'subject' | 'question'> {
  follow(scene: Scene): readonly Hop[]
}

/** @param urlBudget - each URL costs a pass over all Ingresses; beyond this many, those near a change are taken */
export function verdictChanges(before: Input, after: Input, options: ExplainOptions, urlBudget = 300): VerdictChanges {
  const [old, now] = [sceneOf(before, options), sceneOf(after, options)]
  const changed = changedObjects(before, after)
  const result = { cut: [] as EffectChange[], doubtful: [] as EffectChange[], other: [] as EffectChange[] }
  if (changed.names.size === 0) return { ...result, notCompared: [] }
  const { asked, left } = urls(before, after, changed, urlBudget)
  for (const { subject, question, follow } of [...asked, ...servicePorts(old, now, changed), ...lookups(old, now)]) {
    const [was, is] = [follow(old), follow(now)]
    const doubt = doubtsIn(is).find(
      (hop) =>
        !doubtsIn(was).some(({ cause }) =>
          deepEqual([cause?.object, cause?.field], [hop.cause?.object, hop.cause?.field]),
        ),
    )
    const section = sectionFor(verdictOf(was), verdictOf(is), doubt !== undefined)
    if (section !== undefined)
      result[section].push({
        subject,
        question,
        before: printVerdict(decidingHop(was)),
        after: printVerdict(section === 'doubtful' ? doubt : decidingHop(is)),
      })
  }
  result.doubtful.push(...uncheckedPorts(before, after))
  return { ...result, notCompared: left === 0 ? [] : [`the verdicts of ${left} more URLs in the changed namespaces`] }
}

/** Rules that name another port of a Service that is not in the input. Their verdict is `unknown` on both sides. */
function uncheckedPorts(before: Input, after: Input): readonly EffectChange[] {
  const ruleOf = ({ question, service }: Publication): string => `${question.to} ${printRef(service)}`
  const old = groupBy(publicationsOf(before), ruleOf)
  return publicationsOf(after).flatMap((one) => {
    const { service, port, question, isOtherScheme } = one
    if (isOtherScheme || after.snapshot.services.get(service.name, service.namespace) !== undefined) return []
    const ports = old.get(ruleOf(one))?.map((was) => was.port)
    if (ports === undefined || ports.includes(port)) return []
    return {
      subject: `host ${readTarget(question).host}`,
      question: `${question.to} from outside`,
      before: `port ${ports.join(' or ')} of ${printRef(service)}`,
      after: `unknown: ${printRef(service)} is not in the input, and may have no port ${port}`,
    }
  })
}

/** What becomes of a URL whose rule is gone. What is deleted from the files counts as deleted. */
export function fateOf(url: string, input: Input, options: ExplainOptions): 'cut' | 'served' | 'not known' {
  const scene = sceneOf(input, { ...options, isComplete: true })
  const { host } = readTarget({ to: url })
  const { hops, arrivals } = followPublished(scene, { kind: 'address' }, { to: url })
  const verdict = verdictOf(hops)
  if (verdict !== 'unknown') return verdict === 'reaches' ? 'served' : 'cut'
  if (vendorHop(scene, host) ?? closerClaimHop(scene, host)) return 'not known'
  if (arrivals.length > 0) return 'served'
  // Without an object, the doubt is only that something which does not name the host might serve it.
  return decidingHop(hops)?.cause?.object === undefined ? 'cut' : 'not known'
}

function sectionFor(
  was: Hop['verdict'],
  is: Hop['verdict'],
  hasNewDoubt: boolean,
): 'cut' | 'doubtful' | 'other' | undefined {
  if (was !== 'fails' && is === 'unknown' && hasNewDoubt) return 'doubtful'
  if (was === is) return undefined
  return is === 'fails' || (is === 'partly' && was !== 'fails') ? 'cut' : 'other'
}

/** Not those about credentials, source ranges or policies, which a new protection brings. */
function doubtsIn(hops: readonly Hop[]): readonly Hop[] {
  return hops.filter(({ verdict, stage }) => verdict === 'unknown' && ['dns', 'service', 'backend'].includes(stage))
}

const printVerdict = (hop: Hop | undefined): string => (hop ? `${hop.verdict}: ${hop.what}` : 'reaches')

interface Changed {
  readonly names: ReadonlySet<string>
  readonly namespaces: ReadonlySet<string | undefined>
}

function changedObjects(before: Input, after: Input): Changed {
  const byName = ({ objects }: Input): ReadonlyMap<string, Input['objects'][number]> =>
    new Map(objects.map((one) => [nameOfObject(one), one]))
  const [old, now] = [byName(before), byName(after)]
  const changed = [...new Map([...old, ...now])].filter(([name]) => !deepEqual(old.get(name), now.get(name)))
  return {
    names: new Set(changed.map(([name]) => name)),
    namespaces: new Set(changed.map(([, { metadata }]) => metadata?.namespace || 'default')),
  }
}

function urls(
  before: Input,
  after: Input,
  { names, namespaces }: Changed,
  budget: number,
): { readonly asked: readonly Asked[]; readonly left: number } {
  const known = new Set(publicationsOf(before).map(({ question }) => question.to))
  const ranked = publicationsOf(after)
    .filter(({ question, isOtherScheme }) => !isOtherScheme && known.has(question.to))
    .map(({ owner, service, question }) => {
      const ends = [owner, service]
      return {
        question,
        distance: ends.some((ref) => names.has(printRef(ref)))
          ? 0
          : ends.some(({ namespace }) => namespaces.has(namespace))
            ? 1
            : 2,
      }
    })
    .sort((a, b) => a.distance - b.distance)
  const distinct = [...groupBy(ranked, ({ question }) => JSON.stringify(question)).values()].flatMap((alike) =>
    alike.slice(0, 1),
  )
  return {
    asked: distinct.slice(0, budget).map(({ question }) => ({
      subject: `host ${readTarget(question).host}`,
      question: [`${question.to} from outside`, question.method ?? [], question.headers ?? []].flat().join(', '),
      follow: (scene) => followPublished(scene, { kind: 'address' }, question).hops,
    })),
    left: distinct.slice(budget).filter(({ distance }) => distance < 2).length,
  }
}

/** The ports that have endpoints on both sides, each to the process behind it. */
function servicePorts(old: Scene, now: Scene, { namespaces }: Changed): readonly Asked[] {
  const from = { kind: 'unseen', name: 'a Pod' } as const
  return [...now.snapshot.services]
    .map((one) => ({ ref: refOf(one, 'Service'), ports: one.spec?.ports ?? [] }))
    .filter(({ ref }) => namespaces.has(ref.namespace))
    .flatMap(({ ref, ports }) =>
      ports.flatMap(({ port, protocol = 'TCP' }) => {
        const legs = (scene: Scene): readonly Plan[] => {
          const service = scene.snapshot.services.get(ref.name, ref.namespace)
          const entry = service && portOf(service, port, protocol)
          if (service === undefined || entry === undefined) return []
          const call = { from, service, port, protocol, via: 'endpoints' } as const
          return endpointsOf(scene, slicesFor(scene, service), entry).map((end) => [
            next('endpoint', { flow: { from, to: end.peer, port: end.port, protocol }, call }),
          ])
        }
        if (legs(old).length === 0 || legs(now).length === 0) return []
        return {
          subject: printRef(ref),
          question: `${protocol} ${port}`,
          follow: (scene: Scene) => follow(scene, [split(legs(scene), 'endpoints')]),
        }
      }),
    )
}

function lookups(old: Scene, now: Scene): readonly Asked[] {
  const before = clientsOf(old)
  return [...clientsOf(now)].flatMap(([subject, is]) => {
    const was = before.get(subject)
    if (was === undefined) return []
    const follow = (scene: Scene): readonly Hop[] => {
      const pod = scene === old ? was : is
      return usesClusterDns(pod.spec, scene.snapshot) ? [] : [withoutClusterDns(pod)]
    }
    return { subject, question: 'the names of Services', follow }
  })
}

/** What else decides where a workload's names lead. */
export function resolverEffects({ objects }: Input, other: Input): readonly Effect[] {
  const shared = new Set(podIndex(other.objects).all.map(({ ref }) => printRef(ref)))
  return podIndex(objects)
    .all.filter(({ ref }) => shared.has(printRef(ref)))
    .flatMap(({ ref, spec }) =>
      Object.entries(spec)
        .filter(([key]) => key === 'dnsConfig' || key === 'hostAliases')
        .flatMap(([key, value]) => leafEffects(printRef(ref), { [key]: value })),
    )
}
