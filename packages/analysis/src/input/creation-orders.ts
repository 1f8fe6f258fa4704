// Generates copies of an input with different creation timestamps, so that `explain` can check whether its result
// depends on them. When two Ingresses or routes conflict, the older one wins. Manifests have no timestamps, so offline
// the names break the tie, and a real cluster may choose differently. An object without a timestamp is called undated.

import { compareText, creationTimeMs, type Ingress, type KubeObject, keyOf, snapshotOf } from '@kubewire/kube-model'
import { coveringHostnames, type GatewayRoute, type GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { listHostClaims } from '@kubewire/nginx-gen/internal'
import { printObjectRef } from './environments.ts'
import { gatewayRoutesOf } from './gateway-input.ts'
import type { Input } from './input.ts'

/** An Ingress or route, with the hosts and paths on which it may conflict with others of its kind. */
interface Contender {
  readonly object: KubeObject
  readonly hosts: readonly string[]
  /**
   * Keys that are equal if two objects' paths conflict: `Ingress /api` for an Ingress path, `default` for a default
   * backend, and `/api` (without a trailing slash) for a route. So those of Ingresses never equal those of routes.
   */
  readonly pathKeys: readonly string[]
}

/**
 * Returns the Ingresses and routes that compete for the host. Ingresses form one group, and routes another. A group is
 * included only if it has several objects, at least one of them undated. Its dated objects are returned too.
 */
export function undatedContenders(input: Input, host: string): readonly Contender[] {
  const all = new Set(
    coveringHostnames(host)
      .flatMap((name) => contendersByHost(input).get(name) ?? [])
      .map(({ contender }) => contender),
  )
  return [...Map.groupBy(all, ({ object }) => object.kind === 'Ingress').values()]
    .filter((group) => group.length > 1 && group.some(({ object }) => isUndated(object)))
    .flat()
}

/**
 * Returns copies of the input with other creation orders, or none if the order cannot matter for the host. The first
 * copy reverses the order in which the names break ties. That lets each of two objects win once, but not each of three.
 * So if three or more objects share a path, each undated one also gets a copy in which it is the oldest.
 */
export function otherCreationOrders(input: Input, host: string): readonly Input[] {
  const contenders = undatedContenders(input, host)
  if (contenders.length === 0) return []
  const byPath = Map.groupBy(
    contenders.flatMap(({ object, pathKeys }) => [...new Set(pathKeys)].map((path) => ({ object, path }))),
    ({ path }) => path,
  )
  const groupsOfThreeOrMore = [...byPath.values()].filter((group) => group.length >= 3)
  const sharingPath = new Set(groupsOfThreeOrMore.flat().map(({ object }) => object))
  const undated = [...sharingPath].filter(isUndated)
  return [withReversedOrder(input), ...undated.map((object) => withOldest(input, object))]
}

const isUndated = (object: KubeObject): boolean => creationTimeMs(object) === undefined

const contendersIn = memoizeByIdentity(({ snapshot }: Input): readonly Contender[] => [
  ...[...snapshot.ingresses].map(ingressContender),
  ...gatewayRoutesOf(snapshot)
    .filter(({ kind }) => kind === 'HTTPRoute' || kind === 'GRPCRoute')
    .map(routeContender),
])

function ingressContender(ingress: Ingress): Contender {
  const { rules = [], defaultBackend } = ingress.spec ?? {}
  // `listHostClaims` lists the host names that the Ingress mentions. A `one-label` match is a wildcard such as
  // `*.example.org`. Any other pattern counts as `*`, which matches every host.
  const hosts = listHostClaims(ingress).map(({ match, name }) =>
    match === 'exact' || match === 'one-label' ? name : '*',
  )
  const paths = rules.flatMap(({ http }) => http?.paths ?? []).map(({ path }) => `Ingress ${path || '/'}`)
  return { object: ingress, hosts, pathKeys: defaultBackend ? [...paths, 'default'] : paths }
}

function routeContender(route: GatewayRoute): Contender {
  const hosts = route.spec?.hostnames?.length ? route.spec.hostnames : ['*']
  // A rule without `matches` has one match, for every path.
  const allMatches = (route.spec?.rules ?? []).flatMap(({ matches = [{}] }) => matches)
  return { object: route, hosts, pathKeys: allMatches.map(({ path }) => path?.value?.replace(/\/$/, '') ?? '') }
}

const contendersByHost = memoizeByIdentity((input: Input) =>
  Map.groupBy(
    contendersIn(input).flatMap((contender) => contender.hosts.map((host) => ({ host, contender }))),
    ({ host }) => host,
  ),
)

/** A time in the year 2096, later than any real creation timestamp. */
const farFutureMs = 4e12
/** The interval between the generated timestamps. */
const stepMs = 1000
/** One step after the epoch, which is earlier than any of the `reversedTimestamps`. */
const earliestMs = stepMs

/**
 * Returns timestamps that reverse the default precedence of undated objects. By default, an undated Ingress counts as
 * the oldest, and among several the one whose name sorts last wins. An undated route counts as the newest, and among
 * several the one whose name sorts first wins.
 *
 * So undated Ingresses `a`, `b` and `c` become the newest objects, at 0, 1 and 2 s after `farFutureMs`, and `a` wins
 * among them. Undated routes `a`, `b` and `c` become the oldest, at 4, 3 and 2 s after the epoch, and `c` wins.
 */
const reversedTimestamps = memoizeByIdentity((input: Input): ReadonlyMap<string, number> => {
  const undated = contendersIn(input)
    .map(({ object }) => object)
    .filter(isUndated)
    .sort((a, b) => compareText(keyOf(a), keyOf(b)))
  return new Map(
    undated.map((object, index) => {
      const timestampMs =
        object.kind === 'Ingress' ? farFutureMs + stepMs * index : earliestMs + stepMs * (undated.length - index)
      return [printObjectRef(object), timestampMs]
    }),
  )
})

const withReversedOrder = memoizeByIdentity((input: Input) => withTimestamps(input, reversedTimestamps(input)))

/** The cache of `withOldest`: the copies of an input, by the object that is the oldest in each. */
const copiesByOldest = memoizeByIdentity((_: Input) => new WeakMap<KubeObject, Input>())

/** Returns the input with the reversed timestamps, except that `oldest` gets the earliest one. */
function withOldest(input: Input, oldest: KubeObject): Input {
  const copies = copiesByOldest(input)
  const cached = copies.get(oldest)
  if (cached !== undefined) return cached
  const copy = withTimestamps(input, new Map([...reversedTimestamps(input), [printObjectRef(oldest), earliestMs]]))
  copies.set(oldest, copy)
  return copy
}

function withTimestamps(input: Input, timestampsMs: ReadonlyMap<string, number>): Input {
  const withTimestamp = (object: KubeObject): KubeObject => {
    const ms = timestampsMs.get(printObjectRef(object))
    return ms === undefined
      ? object
      : { ...object, metadata: { ...object.metadata, creationTimestamp: new Date(ms).toISOString() } }
  }
  const { ingresses, httpRoutes, grpcRoutes }: GatewaySnapshot = snapshotOf(
    contendersIn(input).map(({ object }) => withTimestamp(object)),
  )
  const snapshot = {
    ...input.snapshot,
    ingresses,
    ...(httpRoutes && { httpRoutes }),
    ...(grpcRoutes && { grpcRoutes }),
  }
  return { ...input, objects: input.objects.map(withTimestamp), snapshot }
}
