// Chooses the connections that `diff` simulates on both sides (the old and the new input), to find those that a change
// breaks. They are the URLs of Ingresses and routes, the Service ports of changed namespaces, and each workload's use
// of cluster DNS.
//
// To follow a connection is to simulate it as `kubewire explain` does. The result is a list of hops: steps such as the
// DNS lookup or the NetworkPolicy check, each with a verdict.

import { type Ingress, type KubeObject, keyOf, type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import { noClusterDnsHop } from '../../engine/dns/dns-failures.ts'
import type { ExplainContext } from '../../engine/explain-context.ts'
import type { Hop } from '../../engine/hop.ts'
import { runPlan } from '../../engine/hops.ts'
import { nextStep, type StepPlan, splitTraffic } from '../../engine/plan.ts'
import { parseConnectionTarget } from '../../engine/read-question.ts'
import { explainNoReadyEndpoint } from '../../engine/service/no-backend.ts'
import { findPortByNumber } from '../../engine/service/service-addresses.ts'
import { findServiceEndpoints, knownOrInferredSlices } from '../../engine/service/service-endpoints.ts'
import { followPublishedHost, listPublications, type Publication } from '../../engine/web/publications.ts'
import type { Input } from '../../input/input.ts'
import { usesClusterDns } from '../../layers/pod-resolver.ts'
import { uniqueByJsonKey } from './clients.ts'
import { workloadSidesOf } from './predecessors.ts'
import { differingObjects, objectsByName, workloadIndexOf } from './workloads.ts'

/** A connection that exists on both sides, with a function that follows it on one side. */
export interface ConnectionCheck {
  /** The host, Service or workload that the report's entry is about. */
  readonly subject: string
  /** The heading of the entry in the report, such as `TCP 80`. */
  readonly question: string
  /** Describes who connects, such as `a client outside`. */
  readonly client: string
  /** Describes what the client asks for, such as `TCP 80 of Service shop/tea`. */
  readonly request: string
  /** The arguments with which `kubewire explain` follows the same connection. */
  readonly explainArgs?: readonly string[]
  readonly url?: string
  /** True if the check only repeats a URL of its host with the other scheme. */
  readonly isSecondaryScheme?: boolean
  follow(context: ExplainContext): readonly Hop[]
}

/**
 * Returns the connections to follow, and the number of URLs that were skipped although the change may affect them.
 *
 * @param urlBudget - the maximum number of URLs, since each costs a pass over all Ingresses
 * @param createFilter - returns a test for whether the change can affect a URL. It is called only over the budget.
 */
export function chooseConnectionChecks(
  inputs: readonly [Input, Input],
  urlBudget: number,
  createFilter: () => (publication: Publication) => boolean,
): { readonly checks: readonly ConnectionCheck[]; readonly omittedUrlCount: number } {
  const changed = differingObjects(inputs)
  if (changed.size === 0) return { checks: [], omittedUrlCount: 0 }
  const namespaces = new Set([...changed.values()].map(({ metadata }) => metadata?.namespace || 'default'))
  const publications = publicationsByDistance(inputs, changed, namespaces)
  const all = uniqueByJsonKey(publications, ({ sampleRequest }) => sampleRequest)
  const { chosen, omittedUrlCount } =
    all.length > urlBudget
      ? chooseWithinBudget(inputs, publications, urlBudget, createFilter())
      : { chosen: all, omittedUrlCount: 0 }
  const urlChecks = chosen.map(({ sampleRequest }) => urlCheck(sampleRequest))
  return {
    checks: [
      ...urlChecks,
      ...secondarySchemeChecks(inputs, urlChecks),
      ...servicePortChecks(inputs, namespaces),
      ...dnsChecks(inputs),
    ],
    omittedUrlCount,
  }
}

/**
 * Chooses one of each group of URLs that are *alike*: their rules have the same settings and backends on each side, so
 * they differ only in routing, which `compareRequests` covers without a limit. Affected URLs come first.
 */
function chooseWithinBudget(
  inputs: readonly [Input, Input],
  publications: readonly Publication[],
  budget: number,
  isAffected: (publication: Publication) => boolean,
): { readonly chosen: readonly Publication[]; readonly omittedUrlCount: number } {
  const requestKeyOf = ({ sampleRequest }: Publication): string => JSON.stringify(sampleRequest)
  const sides = inputs.map((input) => ({ input, byRequest: Map.groupBy(listPublications(input), requestKeyOf) }))
  const likenessOf = (publication: Publication): string => {
    const rules = sides.map(({ input, byRequest }) =>
      (byRequest.get(requestKeyOf(publication)) ?? []).map(({ owner, service, port }) => {
        const { metadata, spec = {} }: KubeObject & { spec?: object } = objectsByName(input).get(printRef(owner)) ?? {}
        const { hostnames: _hostnames, tls: _tls, ...ofRoute } = spec as { hostnames?: unknown; tls?: unknown }
        const settings = owner.kind === 'Ingress' ? classOf({ metadata, spec } as Ingress) : ofRoute
        return [owner.namespace, metadata?.annotations, settings, service, port]
      }),
    )
    // If several rules have the URL, the order of their objects may decide.
    const { sampleRequest } = publication
    const { request, port } = parseConnectionTarget(sampleRequest)
    return JSON.stringify([rules, rules.some(({ length }) => length > 1) ? sampleRequest : [request?.scheme, port]])
  }
  const affectedKeys = new Set(publications.filter(isAffected).map(requestKeyOf))
  const distinct = uniqueByJsonKey(publications, requestKeyOf)
  const affected = distinct.filter((one) => affectedKeys.has(requestKeyOf(one)))
  const groups = [...Map.groupBy(affected, likenessOf).values()]
  // What is left of the budget goes to the nearest URLs, so that the report names further members of the groups too.
  const ranked = [...new Set([...groups.flatMap((group) => group.slice(0, 1)), ...distinct])]
  return { chosen: ranked.slice(0, budget), omittedUrlCount: groups.slice(budget).flat().length }
}

/** How close a URL's rule or Service is to a changed object. */
const distanceFromChange = { changed: 0, sameNamespace: 1, unrelated: 2 }

/**
 * Returns the publications whose URL both sides have, those closest to a changed object first. A `Publication` is one
 * backend of an Ingress or route rule. Its `sampleRequest` matches that rule, and has the URL in `to`.
 */
function publicationsByDistance(
  [before, after]: readonly [Input, Input],
  changedObjects: ReadonlyMap<string, unknown>,
  changedNamespaces: ReadonlySet<string>,
): readonly Publication[] {
  const distanceOf = (refs: readonly ObjectRef[]): number => {
    if (refs.some((ref) => changedObjects.has(printRef(ref)))) return distanceFromChange.changed
    const isNear = refs.some(({ namespace = '' }) => changedNamespaces.has(namespace))
    return isNear ? distanceFromChange.sameNamespace : distanceFromChange.unrelated
  }
  const oldUrls = new Set(listPublications(before).map(({ sampleRequest }) => sampleRequest.to))
  const newPublications = listPublications(after)
  // The URLs of a route that loses its Gateway are known only on the old side.
  const withoutGateway = new Set(
    newPublications.flatMap(({ owner, lacksGateway }) => (lacksGateway ? printRef(owner) : [])),
  )
  // Without a Gateway, the scheme and port are guessed from the route's parentRefs.
  const withoutListener = ({ sampleRequest }: Publication): string => sampleRequest.to.replace(/^https?:\/\/|:\d+/g, '')
  const guessedUrls = new Set(newPublications.filter(({ lacksGateway }) => lacksGateway).map(withoutListener))
  const ranked = [
    ...newPublications.filter(({ sampleRequest }) => oldUrls.has(sampleRequest.to)),
    ...listPublications(before).filter((old) =>
      old.lacksGateway ? guessedUrls.has(withoutListener(old)) : withoutGateway.has(printRef(old.owner)),
    ),
  ]
    // An Ingress has publications for both HTTP and HTTPS. The secondary one, such as HTTP for an Ingress with TLS, is
    // skipped.
    .filter(({ isSecondaryScheme }) => !isSecondaryScheme)
    .map((publication) => ({ publication, distance: distanceOf([publication.owner, publication.service]) }))
    .sort((a, b) => a.distance - b.distance)
  return ranked.map(({ publication }) => publication)
}

/** Returns one check for each host in its secondary scheme, which uses other ports of the controller. */
function secondarySchemeChecks(
  [before, after]: readonly [Input, Input],
  checks: readonly ConnectionCheck[],
): readonly ConnectionCheck[] {
  const oldUrls = new Set(listPublications(before).map(({ sampleRequest }) => sampleRequest.to))
  const followedHosts = new Set(checks.map(({ subject }) => subject))
  const secondary = listPublications(after)
    .filter(({ sampleRequest, isSecondaryScheme }) => isSecondaryScheme && oldUrls.has(sampleRequest.to))
    .map(({ sampleRequest }) => ({ ...urlCheck(sampleRequest), isSecondaryScheme: true }))
    .filter(({ subject }) => followedHosts.has(subject))
  return uniqueByJsonKey(secondary, ({ subject }) => subject)
}

function urlCheck(request: Publication['sampleRequest']): ConnectionCheck {
  const { to, method, headers = [] } = request
  return {
    subject: `host ${parseConnectionTarget(request).host}`,
    question: [`${to} from outside`, method ?? [], headers].flat().join(', '),
    client: 'a client outside',
    request: to,
    url: to,
    explainArgs: [method ?? [], to, headers.flatMap((line) => ['-H', line])].flat(),
    // `{ kind: 'address' }` is a client outside the cluster.
    follow: (context) => followPublishedHost(context, { kind: 'address' }, request).hops,
  }
}

/**
 * Returns a connection to the endpoints of each Service port in `namespaces` that has endpoints on both sides, or
 * on neither. `lostEndpointEntries` covers a port that loses them.
 */
function servicePortChecks(
  inputs: readonly [Input, Input],
  namespaces: ReadonlySet<string>,
): readonly ConnectionCheck[] {
  return [...inputs[1].snapshot.services]
    .filter(({ metadata }) => namespaces.has(metadata?.namespace ?? ''))
    .flatMap((newService) =>
      (newService.spec?.ports ?? []).flatMap(({ port, protocol = 'TCP' }) => {
        const ref = refOf(newService, 'Service')
        const plansIn = (context: ExplainContext): readonly StepPlan[] => endpointPlans(context, ref, port, protocol)
        const [oldCount, newCount] = inputs.map((input) => plansIn(workloadIndexOf(input).context).length)
        if ((oldCount === 0) !== (newCount === 0)) return []
        if (newCount === 0 && !isChangedPort(inputs, ref, port, protocol)) return []
        const follow = (context: ExplainContext): readonly Hop[] =>
          newCount === 0
            ? withoutEndpoints(context, ref, port, protocol)
            : runPlan(context, [splitTraffic(plansIn(context), 'endpoints')])
        return {
          subject: printRef(ref),
          question: `${protocol} ${port}`,
          client: anyPod.name,
          request: `${protocol} ${port} of Service ${keyOf(newService)}`,
          follow,
        }
      }),
    )
}

/** Reports whether both sides have the port, and the Service differs. An ExternalName Service has no endpoints. */
function isChangedPort(inputs: readonly [Input, Input], ref: ObjectRef, port: number, protocol: string): boolean {
  const hasPort = ({ snapshot }: Input): boolean => {
    const service = snapshot.services.get(ref.name, ref.namespace)
    return service !== undefined && service.spec?.type !== 'ExternalName' && !!findPortByNumber(service, port, protocol)
  }
  return differingObjects(inputs).has(printRef(ref)) && inputs.every(hasPort)
}

function withoutEndpoints(context: ExplainContext, ref: ObjectRef, port: number, protocol: string): readonly Hop[] {
  const service = context.snapshot.services.get(ref.name, ref.namespace)
  return service ? [explainNoReadyEndpoint(context, service, findPortByNumber(service, port, protocol))] : []
}

/** A client Pod that is not in the input. */
const anyPod = { kind: 'unseen', name: 'a Pod' } as const

/**
 * Returns a plan, which is a list of steps for `explain` to follow, for each endpoint of a Service port. Its one step
 * checks the connection from `anyPod` to that endpoint. `splitTraffic` combines such plans as alternatives.
 */
function endpointPlans(context: ExplainContext, ref: ObjectRef, port: number, protocol: string): readonly StepPlan[] {
  const service = context.snapshot.services.get(ref.name, ref.namespace)
  const servicePort = service && findPortByNumber(service, port, protocol)
  if (service === undefined || servicePort === undefined) return []
  const call = { from: anyPod, service, port, protocol, via: 'endpoints' } as const
  return findServiceEndpoints(context, knownOrInferredSlices(context, service), servicePort).map((endpoint) => [
    nextStep('endpoint', { flow: { from: anyPod, to: endpoint.peer, port: endpoint.port, protocol }, call }),
  ])
}

/**
 * Returns a check for each workload that exists on both sides. Its `follow` returns a hop only if the workload does not
 * use the cluster DNS.
 */
function dnsChecks([before, after]: readonly [Input, Input]): readonly ConnectionCheck[] {
  const [oldIndex, newIndex] = workloadSidesOf([before, after])
  return [...newIndex.podsByWorkload].flatMap(([subject, newPod]) => {
    const oldPod = oldIndex.podsByWorkload.get(subject)
    if (oldPod === undefined) return []
    const follow = (context: ExplainContext): readonly Hop[] => {
      const pod = context.input.objects === before.objects ? oldPod : newPod
      return usesClusterDns(pod.spec, context.snapshot) ? [] : [noClusterDnsHop(pod)]
    }
    return { subject, question: 'the names of Services', client: subject, request: 'a DNS query for a Service', follow }
  })
}
