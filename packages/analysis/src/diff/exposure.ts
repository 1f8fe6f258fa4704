// Every way into the cluster that the objects open, whoever implements it, and what guards each.

import { type Cidr, type KubeObject, keyOf, parseCidrSloppy, printRef, refOf, type Service } from '@kubewire/kube-model'
import { anyHostname, type GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { classOf } from '@kubewire/kube-model/infer'
import { sampleUrl } from '../engine/publications.ts'
import { servedPaths } from '../engine/served-paths.ts'
import { gatewayAccess, hasInternalAnnotation, isInternalName, isRangeKey } from '../input/access.ts'
import { routesOf, servedRules, servedStreams, writtenRoute } from '../input/gateway-input.ts'
import { hostPortsOf } from '../input/host-ports.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { podIndex } from '../input/pod-index.ts'
import { resolveOtherGateways } from '../input/spec-gateways.ts'
import { isProtection, vendorAnnotations } from '../input/vendor-objects.ts'
import type { EffectChange } from './effect.ts'

/** One way in. */
interface Opening {
  readonly subject: string
  /** With the subject, it identifies the opening. */
  readonly what: string
  readonly how: string
  /** For a host and path. */
  readonly url?: string
  readonly isStream?: boolean
  readonly isInternal: boolean
  /** Empty: any client. */
  readonly ranges: readonly string[]
  /** Protections by name. */
  readonly guards: ReadonlyMap<string, string>
}

/** How the openings differ. */
export interface ExposureChanges {
  readonly exposed: readonly EffectChange[]
  readonly lostProtections: readonly EffectChange[]
  readonly closed: readonly EffectChange[]
}

const allOfIPv4 = '0.0.0.0/0'
const allOfIPv6 = '::/0'

/** Compares the openings of two inputs. */
export function exposureChanges(before: Input, after: Input, options: IngressOptions = {}): ExposureChanges {
  const [old, now] = [openingsOf(before, options), openingsOf(after, options)]
  const exposed: EffectChange[] = []
  const lostProtections: EffectChange[] = []
  const closed: EffectChange[] = []
  const change = (
    { subject, what, url }: Opening,
    was: string | undefined,
    is: string | undefined,
    part = '',
  ): EffectChange => ({
    subject,
    question: part === '' ? what : `${what}: ${part}`,
    ...(was === undefined ? {} : { before: was }),
    ...(is === undefined ? {} : { after: is }),
    ...(url === undefined ? {} : { url }),
  })
  // A stream passes no HTTP authentication or filter, so it comes first.
  for (const [key, is] of [...now].sort(([, a], [, b]) => Number(!a.isStream) - Number(!b.isStream))) {
    const was = old.get(key)
    if (was === undefined || (was.isInternal && !is.isInternal)) exposed.push(change(is, was?.how, is.how))
    if (was === undefined) continue
    if (!was.isInternal && is.isInternal) closed.push(change(is, was.how, is.how))
    const [from, to] = [was.ranges.join(', ') || 'any client', is.ranges.join(', ') || 'any client']
    if (admitsMore(is.ranges, was.ranges)) lostProtections.push(change(is, from, to, 'source ranges'))
    if (admitsMore(was.ranges, is.ranges)) closed.push(change(is, from, to, 'source ranges'))
    for (const [name, value] of was.guards)
      if (!is.guards.has(name)) lostProtections.push(change(is, value, 'none', name))
  }
  for (const [key, was] of old) if (!now.has(key)) closed.push(change(was, was.how, undefined))
  return { exposed, lostProtections, closed }
}

function admitsMore(ranges: readonly string[], than: readonly string[]): boolean {
  const parse = (texts: readonly string[]): readonly Cidr[] =>
    texts.flatMap(
      (text) => parseCidrSloppy(text.includes('/') ? text : `${text}/${text.includes(':') ? 128 : 32}`) ?? [],
    )
  const others = parse(than)
  const isCovered = ({ family, first, last }: Cidr): boolean =>
    others.some((one) => one.family === family && one.first <= first && one.last >= last)
  return than.length > 0 && !parse(ranges.length === 0 ? [allOfIPv4, allOfIPv6] : ranges).every(isCovered)
}

/** Two ranges are nested or disjoint, so two lists have in common the ranges of each that the other covers. */
function admittedByBoth(a: readonly string[], b: readonly string[]): readonly string[] {
  const common = [...a.filter((one) => !admitsMore([one], b)), ...b.filter((one) => !admitsMore([one], a))]
  return common.length === 0 && a.length > 0 ? ['no client'] : [...new Set(common)]
}

function openingsOf(input: Input, options: IngressOptions): ReadonlyMap<string, Opening> {
  const all = [
    ...[...input.snapshot.services].flatMap(serviceOpenings),
    ...hostOpenings(input),
    ...ingressOpenings(input, options),
    ...routeOpenings(input.snapshot),
  ]
  // Of several for one URL, the most open one counts.
  const barriers = ({ guards, ranges }: Opening): number => guards.size + Math.sign(ranges.length)
  const ordered = all.toSorted((a, b) => Number(b.isInternal) - Number(a.isInternal) || barriers(b) - barriers(a))
  return new Map(ordered.map((opening) => [`${opening.subject} ${opening.what}`, opening]))
}

function annotated(object: KubeObject): Pick<Opening, 'ranges' | 'guards'> {
  const entries = vendorAnnotations(object).map((key) => [key, String(object.metadata?.annotations?.[key])] as const)
  const guards = entries
    .filter(
      ([key]) =>
        isProtection(key) &&
        !isRangeKey(key) &&
        !/auth-(?:realm|signin|cache|response|method|snippet|keepalive|proxy|request)/.test(key),
    )
    .flatMap(([key, value]) =>
      /middlewares|plugins/.test(key)
        ? value.split(',').map((one) => [`${key} ${one.trim()}`, 'applies'] as const)
        : [[key, value] as const],
    )
  return {
    ranges: entries.filter(([key]) => isRangeKey(key)).flatMap(([, value]) => value.split(/[\s,]+/).filter(Boolean)),
    guards: new Map(guards),
  }
}

function serviceOpenings(service: Service): readonly Opening[] {
  const {
    type,
    ports = [],
    externalIPs = [],
    loadBalancerSourceRanges = [],
    loadBalancerClass,
    allocateLoadBalancerNodePorts,
  } = service.spec ?? {}
  const subject = printRef(refOf(service, 'Service'))
  const open = { subject, isInternal: false, ranges: [], guards: new Map() }
  const isInternal = hasInternalAnnotation(service.metadata?.annotations) || isInternalName(loadBalancerClass)
  const { ranges, guards } = annotated(service)
  return ports.flatMap(({ port, protocol = 'TCP' }): readonly Opening[] => {
    const name = `port ${port}/${protocol}`
    const balancer = {
      subject,
      what: `${name} on a load balancer`,
      how: isInternal ? 'an internal load balancer' : 'a public load balancer',
      isInternal,
      guards,
      ranges: balancerRanges(
        service,
        loadBalancerSourceRanges.length > 0 ? loadBalancerSourceRanges.map((text) => text.trim()) : ranges,
      ),
    }
    const hasNodePort = type === 'NodePort' || (type === 'LoadBalancer' && allocateLoadBalancerNodePorts !== false)
    return [
      ...(type === 'LoadBalancer' ? [balancer] : []),
      ...(hasNodePort ? [{ ...open, what: `${name} on a node port`, how: 'every node' }] : []),
      ...externalIPs.map((ip) => ({ ...open, what: `${name} on ${ip}`, how: 'an external IP' })),
    ]
  })
}

/** nginx denies an IP family for which its list has no range. kube-proxy leaves it open. */
function balancerRanges({ spec }: Service, written: readonly string[]): readonly string[] {
  const isIPv6 = (range: string): boolean => range.includes(':')
  if (!written.some(isIPv6) && (written.length === 0 || written.includes(allOfIPv4))) return []
  const isDualStack = spec?.ipFamilies?.length === 2 || spec?.ipFamilyPolicy?.endsWith('DualStack')
  const open = [allOfIPv4, allOfIPv6].filter((all) => !written.some((one) => isIPv6(one) === isIPv6(all)))
  return isDualStack ? [...written, ...open] : written
}

function hostOpenings({ objects }: Input): readonly Opening[] {
  return podIndex(objects).all.flatMap(({ ref, spec }) => {
    const open = {
      subject: printRef(ref),
      how: 'the nodes that run it',
      isInternal: false,
      ranges: [],
      guards: new Map(),
    }
    return spec.hostNetwork
      ? [{ ...open, what: 'every port, by hostNetwork' }]
      : hostPortsOf(spec).map((what) => ({ ...open, what }))
  })
}

function ingressOpenings(input: Input, options: IngressOptions): readonly Opening[] {
  const pathsOf = servedPaths(input, options)
  return [...input.snapshot.ingresses].flatMap((ingress) => {
    const { tls = [] } = ingress.spec ?? {}
    const annotations = ingress.metadata?.annotations ?? {}
    const name = classOf(ingress)
    const isPrivateAlb = name === 'alb' && annotations['alb.ingress.kubernetes.io/scheme'] === undefined
    const isInternal = isInternalName(name) || hasInternalAnnotation(annotations) || isPrivateAlb
    const { ranges, guards } = annotated(ingress)
    const paths = pathsOf(ingress).filter(({ isCanary }) => !isCanary)
    return paths.map(({ host, path }) => {
      const hasTls = tls.some(
        ({ hosts }) => hosts?.some((one) => one === host || one === host.replace(/^[^.]+/, '*')) ?? true,
      )
      const how = `${printRef(refOf(ingress))}, class ${name ?? 'default'}${isInternal ? ' (internal)' : ''}`
      return {
        subject: `host ${host || '*'}`,
        url: sampleUrl(hasTls ? 'https' : 'http', host, path),
        what: path.replace(/(.)\/$/, '$1'),
        how,
        isInternal,
        ranges,
        guards: new Map([...guards, ...(hasTls ? [['TLS', 'configured'] as const] : [])]),
      }
    })
  })
}

function routeOpenings(snapshot: GatewaySnapshot): readonly Opening[] {
  if (routesOf(snapshot).length === 0) return []
  const { resolution, assumed } = resolveOtherGateways(snapshot, undefined)
  return resolution.gateways.flatMap(({ object, listeners }) => {
    const { isInternal, allowed, denied, ...access } = gatewayAccess(
      snapshot,
      snapshot.gateways?.get(object.metadata?.name ?? '', object.metadata?.namespace) ?? object,
    )
    const ranges = admittedByBoth(allowed, access.ranges)
    const ofGateway = [
      ...access.authentication.map((key) => `${key} of the Gateway`),
      ...denied.map((range) => `the Gateway's denial of ${range}`),
    ].map((name) => [name, 'applies'] as const)
    const streams = servedStreams({ listeners }, assumed.has(keyOf(object))).map(
      ({ route, listener: { object: listener }, port: number, hostname, backend }) => {
        const port = number === undefined ? `listener ${listener.name}` : `port ${number}/${listener.protocol}`
        return {
          subject: `Gateway ${keyOf(object)}`,
          isStream: true,
          what: `${port}${hostname === anyHostname ? '' : ` for ${hostname}`} to ${printRef(backend)}:${backend.port}`,
          how: `${printRef(route)}${isInternal ? ' (internal)' : ''}`,
          isInternal,
          ranges,
          guards: new Map(ofGateway),
        }
      },
    )
    const rules = servedRules({ gateway: { ports: [{ listeners }] } }).filter(
      ({ target }) => target.filters.redirect === undefined,
    )
    const requests = rules.map(({ route, listener, hostname, match, index }) => {
      const written = writtenRoute(snapshot, route)?.spec?.rules?.[index]
      const filters = (written?.filters ?? []).filter(({ type }) => type === 'ExtensionRef' || type === 'ExternalAuth')
      const guards = new Map(
        filters.map(({ type, extensionRef }) => [
          extensionRef ? `filter ${extensionRef.kind} ${extensionRef.name}` : `filter ${type}`,
          'applies',
        ]),
      )
      for (const [name, value] of ofGateway) guards.set(name, value)
      if (listener.object.protocol === 'HTTPS' || assumed.has(keyOf(object))) guards.set('TLS', 'configured')
      return {
        subject: `host ${hostname}`,
        url: sampleUrl(
          listener.object.protocol === 'HTTPS' ? 'https' : 'http',
          hostname,
          match.path,
          listener.object.port,
        ),
        what: match.path || '/',
        how: `${printRef(route)} on Gateway ${keyOf(object)}${isInternal ? ' (internal)' : ''}`,
        isInternal,
        ranges,
        guards,
      }
    })
    return [...streams, ...requests]
  })
}
