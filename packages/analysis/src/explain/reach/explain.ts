// One connection from a client to a URL or port, across DNS, Service rules, policies and routes.

import {
  contains,
  type Ip,
  joinHostPort,
  type KubeObject,
  keyOf,
  type ObjectRef,
  parseCidr,
  printRef,
  refOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { ArgumentError } from '../../errors.ts'
import { type Input, isUnreadable } from '../../input/input.ts'
import type { KnownPod } from '../../input/pod-index.ts'
import { type Source, toInput } from '../../input/to-input.ts'
import { isVendorNetworking } from '../../input/vendor-objects.ts'
import type { Peer } from '../../policy/network-policy.ts'
import { resolveName } from './dns-hop.ts'
import { callEndpoint } from './endpoint-hop.ts'
import type { WebRequest } from './entrance.ts'
import { andThen, type Diagnosis, decidingHop, either, fails, type Hop, shared, unknown, verdictOf } from './hop.ts'
import { policyHop } from './policy-hop.ts'
import { type Question, readClients, readTarget, type Target } from './read-question.ts'
import {
  type ExplainOptions,
  externalAddresses,
  isNode,
  missing,
  peerAt,
  type Scene,
  sceneOf,
  servicesAt,
} from './scene.ts'
import { callService } from './service-hop.ts'
import { enter, entrancesFor, follow, throughBest, unclaimedHost } from './web-hops.ts'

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
  return andThen(hops, () => {
    if (outside !== undefined) return toOutsideName(scene, from, target, outside)
    return shared(
      (addresses ?? []).map((ip) => toAddress(scene, from, target, ip, service)),
      'addresses',
    )
  })
}

function toNamedService(scene: Scene, from: Peer, { host, port, protocol }: Target, preferred: string): readonly Hop[] {
  const [name = '', written] = host.split('/').reverse()
  const namespace = written ?? (from.kind === 'pod' ? from.pod.namespace : preferred)
  const namesakes =
    written === undefined ? [...scene.snapshot.services].filter(({ metadata }) => metadata?.name === name) : []
  const service = scene.snapshot.services.get(name, namespace) ?? (namesakes.length === 1 ? namesakes[0] : undefined)
  if (service === undefined)
    return [
      missing(
        scene,
        'service',
        { kind: 'Service', namespace, name },
        { fix: 'create the Service, or correct the name' },
      ),
    ]
  const { ports = [], type } = service.spec ?? {}
  const found = ports.find(
    (one) =>
      (port === '' || one.name === port || String(one.port) === port) &&
      (protocol ?? one.protocol ?? 'TCP') === (one.protocol ?? 'TCP'),
  )
  if (found === undefined && !/^\d+$/.test(port))
    throw new ArgumentError(`Service ${keyOf(service)} has no port ${port}`)
  const via =
    from.kind !== 'address' || isNode(scene, from)
      ? 'clusterIP'
      : type === 'LoadBalancer'
        ? 'loadBalancer'
        : type === 'NodePort'
          ? 'nodePort'
          : 'clusterIP'
  return callService(scene, {
    from,
    service,
    port: found?.port ?? Number(port),
    protocol: protocol ?? found?.protocol ?? 'TCP',
    via,
  })
}

/** The request that a controller gets; `undefined` if the connection is not known to carry HTTP. */
function webRequestOf(from: Peer, { request, host, port }: Target): WebRequest | undefined {
  if (request === undefined && port !== '80' && port !== '443') return undefined
  const header = Object.entries(request?.headers ?? {}).find(([name]) => name.toLowerCase() === 'host')?.[1]
  return {
    scheme: port === '443' ? 'https' : 'http',
    path: '/',
    ...request,
    host: (header ?? host).toLowerCase().replace(/\.?(?::\d+)?$/, ''),
    port: Number(port),
    // A Pod's address may be replaced on the way through a load balancer.
    clientIp: from.kind === 'address' ? from.ip : undefined,
  }
}

function toAddress(scene: Scene, from: Peer, target: Target, ip: Ip, named?: ObjectRef): readonly Hop[] {
  const port = Number(target.port)
  const { protocol = 'TCP' } = target
  const request = webRequestOf(from, target)
  let entrances: ReturnType<typeof entrancesFor> | undefined
  const claims = (): NonNullable<typeof entrances> => {
    entrances ??= request === undefined ? [] : entrancesFor(scene, request.host)
    return entrances
  }
  const onward =
    (servicePort: number, isDirect: boolean) =>
    (pod: KnownPod): readonly Hop[] | undefined => {
      if (
        request === undefined ||
        !isController(pod) ||
        (servicePort !== 80 && servicePort !== 443 && !claims().some(({ pods }) => pods.includes(pod)))
      )
        return undefined
      const own = claims().filter(({ pods }) => pods.includes(pod))
      const clientIp = isDirect && from.kind === 'pod' && !from.pod.isAddressAssumed ? from.ip : request.clientIp
      if (own.length === 0 && claims().length === 0) return [unclaimedHost(scene, request.host, true)]
      return throughBest(own.length > 0 ? own : claims(), (entrance) =>
        follow(scene, entrance, pod, { ...request, port: servicePort, clientIp }),
      )
    }
  const owners = servicesAt(scene, ip.text)
  const service = owners.find(({ spec }) => spec?.ports?.some((one) => one.port === port)) ?? owners[0]
  const byStatus =
    service === undefined || externalAddresses(service).includes(ip.text)
      ? claims().filter(({ addresses }) => addresses.includes(ip.text))
      : []
  if (request !== undefined && byStatus.length > 0 && byStatus.every(({ pods }) => pods.length === 0))
    return throughBest(byStatus, (entrance) => enter(scene, from, entrance, request))
  if (service !== undefined) {
    const isInternal = !externalAddresses(service).includes(ip.text)
    return callService(scene, {
      from,
      service,
      port,
      protocol,
      ip,
      via: isInternal ? 'clusterIP' : 'loadBalancer',
      onward: onward(port, isInternal),
    })
  }
  const node = [...scene.snapshot.nodes].find(({ status }) =>
    status?.addresses?.some(({ address }) => address === ip.text),
  )
  for (const exposed of node === undefined ? [] : scene.snapshot.services) {
    const found = exposed.spec?.ports?.find((one) => one.nodePort === port && (one.protocol ?? 'TCP') === protocol)
    if (found !== undefined)
      return callService(scene, {
        from,
        service: exposed,
        port: found.port,
        protocol,
        ip,
        via: 'nodePort',
        onward: onward(found.port, false),
      })
  }
  const isLoopback = ['127.0.0.0/8', '::1/128']
    .flatMap((text) => parseCidr(text) ?? [])
    .some((network) => contains(network, ip))
  const to = isLoopback && from.kind === 'pod' ? from : peerAt(scene, ip)
  const headless = named && scene.snapshot.services.get(named.name, named.namespace)
  if (headless === undefined) return callEndpoint(scene, { from, to, port, protocol })
  const hops = callEndpoint(scene, { from, to, port, protocol }, { service: headless, port, via: 'endpoints' })
  const at = headless.spec?.ports?.findIndex((one) => one.port === port && (one.targetPort ?? port) !== port) ?? -1
  if (at < 0 || hops.at(-1)?.verdict !== 'unknown' || hops.at(-1)?.stage !== 'backend') return hops
  const { targetPort } = headless.spec?.ports?.[at] ?? {}
  const what = `a headless Service does not map ports, so the connection goes to ${joinHostPort(to.kind === 'pod' ? to.pod.name : ip.text, port)}, not to ${targetPort}`
  return [
    ...hops.slice(0, -1),
    fails('backend', {
      what,
      object: named,
      field: `spec.ports[${at}]`,
      fix: `connect to the Pod's port (${targetPort})`,
    }),
  ]
}

function isController({ labels, spec }: KnownPod): boolean {
  const words = (spec.containers ?? []).flatMap(({ command = [], args = [] }) => [...command, ...args])
  return (
    /^(?:ingress-(?:nginx|ts)|traefik|haproxy-ingress|kong|apisix)$/.test(
      labels['app.kubernetes.io/name'] ?? labels['app'] ?? '',
    ) ||
    Object.keys(labels).some((key) => key.endsWith('gateway-name')) ||
    words.some((word) => /^\/nginx-ingress-controller$|^--controller-class=/.test(word))
  )
}

function toOutsideName(scene: Scene, from: Peer, target: Target, name: string): readonly Hop[] {
  const request = webRequestOf(from, target)
  const port = Number(target.port)
  const { protocol = 'TCP' } = target
  const published = [...scene.snapshot.services].find(
    (one) =>
      externalAddresses(one).includes(name) ||
      one.metadata?.annotations?.['external-dns.alpha.kubernetes.io/hostname']
        ?.split(/[\s,]+/)
        .some((host) => host.replace(/\.$/, '') === name),
  )
  // A rule without a host takes what is sent to the controller, which a Pod's request for just any name is not.
  const entrances =
    request === undefined
      ? []
      : entrancesFor(scene, request.host).filter(
          ({ rank, addresses }) => rank < 2 || from.kind === 'address' || addresses.includes(name),
        )
  if (
    request !== undefined &&
    entrances.length > 0 &&
    (published === undefined ||
      entrances.some(({ rank }) => rank < 2) ||
      entrances.some(({ addresses }) => addresses.includes(name)))
  ) {
    scene.notes.add(`public DNS is assumed to point ${name} at the controller`)
    return throughBest(entrances, (entrance) => enter(scene, from, entrance, request))
  }
  if (published !== undefined)
    return callService(scene, { from, service: published, port, protocol, via: 'loadBalancer' })
  return andThen(policyHop(scene, { from, to: { kind: 'address' }, port, protocol }, 'egress'), () => {
    const unclaimed = request && unclaimedHost(scene, request.host, from.kind === 'address')
    if (unclaimed !== undefined && (from.kind === 'address' || unclaimed.cause?.object !== undefined))
      return [unclaimed]
    return [
      unknown('backend', {
        what: `the connection leaves the cluster for ${name}; nothing in the input serves that name`,
        fix: 'try the connection; the rest of the way is not in the input',
      }),
    ]
  })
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
  return verdictOf(hops) === 'reaches' ? [...hops, doubt] : hops
}

/** Sums hops up. */
export function diagnosisOf({ input, notes }: Scene, asked: string, hops: readonly Hop[]): Diagnosis {
  const deciding = decidingHop(hops)
  const unrendered = (input.skipped ?? []).filter(({ reason }) => reason !== 'not-manifest' && reason !== 'unlisted')
  const { cause, fix } = deciding ?? {}
  const position = cause?.object && input.positionOf?.(printRef(cause.object), cause.field)
  const mesh = input.objects
    .filter(isVendorNetworking)
    .filter(({ apiVersion }) => /networking\.istio|security\.istio|linkerd/.test(apiVersion ?? ''))
  return {
    verdict: verdictOf(hops),
    summary: `${asked}: ${(deciding ?? hops.at(-1))?.what}`,
    ...(cause === undefined ? {} : { cause: { ...cause, ...(position === undefined ? {} : { position }) } }),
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
