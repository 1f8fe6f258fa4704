// One connection from a client to a URL or port, across DNS, Service rules, policies and routes.

import { type KubeObject, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { ArgumentError } from '../../errors.ts'
import { type Input, isUnreadable } from '../../input/input.ts'
import { type Source, toInput } from '../../input/to-input.ts'
import { isVendorNetworking } from '../../input/vendor-objects.ts'
import type { Peer } from '../../policy/network-policy.ts'
import { toAddress, toNamedService, toOutsideName } from './destination.ts'
import { resolveName } from './dns-hop.ts'
import { type Diagnosis, decidingHop, either, type Hop, shared, unknown, verdictOf } from './hop.ts'
import { type Question, readClients, readTarget, type Target } from './read-question.ts'
import { type ExplainOptions, type Scene, sceneOf } from './scene.ts'

/**
 * Says whether a client reaches a URL or port, and if not, which object to fix. It follows the search list and DNS,
 * kube-proxy's rules, NetworkPolicy, Ingresses and routes of any class, and the backend's Pods. Nothing is sent.
 *
 * @throws ArgumentError when the question is malformed, or its client is not in the input
 * @example
 * const { verdict, cause, fix } = await explain(manifests, { from: 'deploy/shop/web', to: 'http://api/cups' })
 */
export async function explain(source: Source, question: Question, options: ExplainOptions = {}): Promise<Diagnosis> {
  const input = toInput(source)
  const target = readTarget(question)
  const scene = sceneOf(input, options)
  const first = await followQuestion(scene, question, target)
  const paths: (readonly Hop[])[] = []
  const variants = environmentsOf(scene, first)
  for (const variant of variants) {
    // An environment may lack the client.
    const hops = await followQuestion({ ...sceneOf(variant, options), notes: scene.notes }, question, target).catch(
      (error: unknown) => {
        if (!(error instanceof ArgumentError)) throw error
      },
    )
    if (hops !== undefined) paths.push(hops)
  }
  if (paths.length > 1)
    scene.notes.add(`${paths.length} directories define these objects; each was followed on its own`)
  const hops =
    paths.length === 0
      ? first
      : either(paths, 'the directories that define these objects differ', 'name one of them with -f or -k')
  return diagnosisOf(scene, `${question.from || 'a client outside'} → ${question.to}`, withUnreadable(input, hops))
}

/** The hops of a question; several client Pods are followed one by one. */
async function followQuestion(scene: Scene, question: Question, target: Target): Promise<readonly Hop[]> {
  const clients = readClients(scene, question)
  if ('stage' in clients) return [clients]
  const paths: (readonly Hop[])[] = []
  for (const from of clients) paths.push(await followClient(scene, from, target, question.namespace || 'default'))
  return shared(paths, 'client Pods')
}

async function followClient(scene: Scene, from: Peer, target: Target, namespace: string): Promise<readonly Hop[]> {
  if (target.isService) return toNamedService(scene, from, target, namespace)
  if (target.ip !== undefined) return toAddress(scene, from, target, target.ip)
  const { hops, addresses, outside, service } = await resolveName(scene, from, target.host, namespace)
  if (outside !== undefined) return [...hops, ...toOutsideName(scene, from, target, outside)]
  const paths = (addresses ?? []).map((ip) => toAddress(scene, from, target, ip, service))
  return [...hops, ...shared(paths, 'addresses')]
}

const nameOf = (object: KubeObject): string => printRef(refOf(withDefaultNamespace(object)))

/** If several directories define an object of the path, as overlays do: the input with only one of them, for each. */
function environmentsOf({ input, notes }: Scene, hops: readonly Hop[]): readonly Input[] {
  const repeated = new Set(
    input.problems.filter(({ code }) => code === 'CLI_DUPLICATE_OBJECT').map(({ object }) => printRef(object)),
  )
  const involved = new Set(hops.flatMap(({ objects }) => objects.map(printRef)).filter((name) => repeated.has(name)))
  if (involved.size === 0) return []
  notes.add(`defined more than once: ${[...involved].join(', ')}; within one directory, the last definition is used`)
  const directories = input.directories?.() ?? []
  const rivals = directories.filter(({ objects }) => objects.some((object) => involved.has(nameOf(object))))
  if (rivals.length > 1)
    notes.add(
      `their directories: ${rivals
        .slice(0, 20)
        .map(({ directory }) => directory)
        .join(', ')}`,
    )
  const common = directories.filter((one) => !rivals.includes(one)).flatMap(({ objects }) => objects)
  return rivals.length < 2
    ? []
    : rivals.slice(0, 20).map(({ objects }) => ({ ...input, ...toInput([...common, ...objects]) }))
}

/** A document that could not be read may be the very policy or Service that decides. */
function withUnreadable({ problems }: Input, hops: readonly Hop[]): readonly Hop[] {
  const problem = problems.find(isUnreadable)
  if (problem === undefined) return hops
  const doubt = unknown('client', {
    what: `${printRef(problem.object)} cannot be read and may decide: ${problem.message}`,
    object: problem.object,
    field: problem.path,
    fix: 'correct it, or leave it out with --exclude',
  })
  if (problem.code !== 'CLI_NOT_RENDERED') return verdictOf(hops) === 'reaches' ? [...hops, doubt] : hops
  // The overlay may also repair what fails in its base.
  return [doubt, ...hops.map((hop): Hop => (hop.verdict === 'reaches' ? hop : { ...hop, verdict: 'unknown' }))]
}

/** Sums hops up. */
export function diagnosisOf({ input, notes }: Scene, asked: string, path: readonly Hop[]): Diagnosis {
  const hops = path.map((hop) => {
    const { cause } = hop
    const position = cause?.object && input.positionOf?.(printRef(cause.object), cause.field)
    return cause && position ? { ...hop, cause: { ...cause, position } } : hop
  })
  const deciding = decidingHop(hops)
  const unrendered = (input.skipped ?? []).filter(({ reason }) => reason !== 'not-manifest' && reason !== 'unlisted')
  const { cause, fix } = deciding ?? {}
  const mesh = input.objects
    .filter(isVendorNetworking)
    .filter(({ apiVersion }) => /networking\.istio|security\.istio|linkerd/.test(apiVersion ?? ''))
  return {
    verdict: verdictOf(hops),
    summary: `${asked}: ${(deciding ?? hops.at(-1))?.what}`,
    ...(cause === undefined ? {} : { cause }),
    ...(fix === undefined ? {} : { fix }),
    hops,
    notes: [
      ...notes,
      ...(mesh.length > 0
        ? [`not evaluated: ${mesh.length} service mesh objects, such as ${nameOf(mesh[0] ?? {})}`]
        : []),
      ...(unrendered.length > 0
        ? [`parts of the input that were not rendered or read, and are not considered: ${unrendered.length}`]
        : []),
    ],
  }
}
