// Gateways and their routes: as ingress-ts serves them for its classes, and by the specification for all others.

import { type KubeObject, keyOf, type ObjectRef, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import {
  anyHostname,
  type Condition,
  compareMatches,
  coveringHostnames,
  type GatewayResolution,
  type GatewayRoute,
  type GatewaySnapshot,
  parentKey,
  type ResolvedGateway,
  type ResolvedListener,
  type ResolvedMatch,
  type ResolvedRoute,
  type ResolvedRule,
} from '@kubewire/kube-model/gateway'
import type { Model } from '@kubewire/nginx-gen'
import { simulateGateway } from '@kubewire/nginx-gen/gateway'
import { howToKnow } from '../../input/knows.ts'
import { isSpecReason, resolveOtherGateways, vendorCertificate } from '../../input/spec-gateways.ts'
import { isVendorNetworking, vendorAnnotations } from '../../input/vendor-objects.ts'
import type { Peer } from '../../policy/network-policy.ts'
import { callBackend, type Entrance, type RouteResult, type WebRequest } from './entrance.ts'
import { andThen, fails, type Hop, passes, shared, unknown } from './hop.ts'
import { missing, type Scene } from './scene.ts'

interface Parent {
  readonly gateway: ResolvedGateway
  /** Those that name it and claim the host, attached or not. */
  readonly routes: readonly ResolvedRoute[]
  /** Set if ingress-ts serves it. */
  readonly model: Model | undefined
  readonly isAssumed: boolean
}

/** One entrance for each Gateway that a route for the host names. */
export function gatewayEntrances(scene: Scene, model: Model, host: string): readonly Entrance[] {
  const own = model.gateway?.resolution
  const others = resolveOtherGateways(scene.snapshot, own)
  const names = coveringHostnames(host)
  const rankOf = (hostname: string): number => (hostname === host ? 0 : hostname === anyHostname ? 2 : 1)
  const entrances = (resolution: GatewayResolution | undefined): readonly Entrance[] => {
    const claiming = (resolution?.routes ?? []).filter(({ hostnames }) => hostnames.some((one) => names.includes(one)))
    return (resolution?.gateways ?? []).flatMap((gateway) => {
      const keys = [gateway, ...gateway.listenerSets].map(({ ref }) => printRef(ref))
      const listeners = gateway.listeners.filter(({ hostname }) => names.includes(hostname))
      const routes = claiming.filter(
        ({ ref, object, hostnames }) =>
          object.spec?.parentRefs?.some((one) => keys.includes(parentKey(ref, one))) &&
          (listeners.length > 0 || !hostnames.includes(anyHostname)),
      )
      const named = routes.flatMap(({ hostnames }) => hostnames).filter((one) => names.includes(one))
      const viaListener =
        named.includes(anyHostname) || routes.length === 0 ? listeners.map(({ hostname }) => hostname) : []
      if (routes.length === 0 && !viaListener.includes(host)) return []
      const written = (scene.snapshot as GatewaySnapshot).gateways?.get(gateway.ref.name, gateway.ref.namespace)
      const { spec, status } = (written ?? {}) as {
        readonly [part in 'spec' | 'status']?: { readonly addresses?: readonly { readonly value?: string }[] }
      }
      const parent = {
        gateway,
        routes,
        model: resolution === own ? model : undefined,
        isAssumed: others.assumed.has(keyOf(gateway.object)),
      }
      const labels = ['gateway.networking.k8s.io/gateway-name', 'gateway.envoyproxy.io/owning-gateway-name']
      const selectors = parent.model
        ? [{ 'app.kubernetes.io/name': 'ingress-ts' }]
        : labels.map((key) => ({ [key]: gateway.ref.name }))
      return {
        name: printRef(gateway.ref),
        isOther: parent.model === undefined && !parent.isAssumed,
        rank: Math.min(...[...named, ...viaListener].map(rankOf)) + (routes.length === 0 ? 1.5 : 0),
        pods: selectors.flatMap((matchLabels) => scene.pods.select(undefined, { matchLabels })),
        addresses: [...(status?.addresses ?? []), ...(spec?.addresses ?? [])].flatMap(({ value }) => value ?? []),
        route: (from: Peer, request: WebRequest) => throughGateway(scene, parent, from, request),
      }
    })
  }
  return [...entrances(own), ...entrances(others.resolution)]
}

function throughGateway(scene: Scene, parent: Parent, from: Peer, request: WebRequest): RouteResult {
  const { gateway, routes, isAssumed, model } = parent
  const object = gateway.ref
  const names = coveringHostnames(request.host)
  const onPort = gateway.listeners.filter(
    (one) => one.object.port === request.port && one.object.protocol.toLowerCase() === request.scheme,
  )
  const listeners = isAssumed
    ? gateway.listeners
    : names.flatMap((name) => onPort.filter(({ hostname }) => hostname === name)).slice(0, 1)
  const [listener] = listeners
  const [claim] = routes
  if (listener === undefined) {
    const unattached = routes.map((route) => notAttached(scene, parent, route)).find(Boolean)
    const has = gateway.listeners.map((one) => `${one.object.protocol} ${one.object.port} ${one.hostname}`).join(', ')
    const isStream = gateway.listeners.some(
      (one) => one.object.port === request.port && !one.object.protocol.startsWith('HTTP'),
    )
    const what = `${printRef(object)} has no ${request.scheme.toUpperCase()} listener on port ${request.port} for ${request.host}`
    const trouble = {
      what,
      object,
      field: 'spec.listeners',
      message: `${what}; it has ${has}`,
      fix: 'add the listener, or use the scheme and port of one that exists',
    }
    return {
      hops: [
        isStream
          ? unknown('route', { ...trouble, fix: 'TCP and TLS routes are not evaluated; try the connection' })
          : (unattached ?? fails('route', trouble)),
      ],
    }
  }
  const absent = missing(scene, 'route', object, {
    object: claim?.ref,
    field: 'spec.parentRefs',
    fix: 'correct the reference, or create the Gateway',
  })
  const before = isAssumed ? [absent] : listenerHops(scene, parent, listener)
  if (before[0]?.verdict === 'fails') return { hops: before }
  const winner = chooseRule(listeners, request, model, object)
  if (winner === undefined) {
    const unattached = routes.map((route) => notAttached(scene, parent, route)).find(Boolean)
    if (unattached !== undefined) return { hops: [...before, unattached] }
    const attached = routes.find((route) => listeners.some((one) => one.routes.includes(route)))
    const trouble = attached
      ? {
          what: `no rule matches ${request.method ?? 'GET'} ${request.path}, so the answer is 404`,
          object: attached.ref,
          field: 'spec.rules',
          fix: 'add a rule for it',
        }
      : {
          what: `no route for ${request.host} is attached to listener ${listener.object.name} of ${printRef(object)}`,
          object: claim?.ref ?? object,
          field: claim ? 'spec.parentRefs' : '',
          fix: 'attach a route to that listener, or use another scheme',
        }
    // A catch-all route, such as a redirect to HTTPS, usually lives with the Gateway.
    const isCertain = attached !== undefined || scene.knows('HTTPRoute')
    return {
      hops: [
        ...before,
        isCertain
          ? fails('route', trouble)
          : unknown('route', { ...trouble, fix: `${trouble.fix}; or ${howToKnow(scene.input, 'HTTPRoute')}` }),
      ],
    }
  }
  const { route, rule, isRegex } = winner
  const field = `spec.rules[${rule.index}]`
  const original = originalOf(scene, route.ref)
  const written = original?.spec?.rules?.[rule.index] ?? {}
  const doubts = [
    ...(isRegex ? ['a regular expression, whose dialect and precedence the implementation chooses'] : []),
    ...vendorFilters(written),
  ].map((what) =>
    unknown('route', {
      what: `not evaluated: ${what}`,
      object: route.ref,
      field,
      fix: "see the implementation's documentation, or try the request",
    }),
  )
  const checks = [
    ...before,
    ...reportedFault(original, object),
    ...doubts,
    ...vendorPolicies(scene, [route.ref, object]),
  ]
  const redirect = rule.targets[0]?.filters.redirect
  if (redirect !== undefined) {
    const { scheme = request.scheme, hostname = request.host, port, path, statusCode = 302 } = redirect
    const location = `${scheme}://${hostname}${port === undefined ? '' : `:${port}`}${path === undefined ? request.path : (path.replaceFullPath ?? `${path.replacePrefixMatch}…`)}`
    return {
      hops: [passes('route', `${printRef(route.ref)} answers ${statusCode} to ${location}`, [route.ref]), ...checks],
      location,
    }
  }
  const references = (written.backendRefs ?? [])
    .map((reference, at) => ({ reference, at }))
    .filter(({ reference }) => reference.weight !== 0)
  const backends =
    references.map(({ reference }) => `${reference.kind ?? 'Service'} ${reference.name}`).join(' and ') || 'no backend'
  const matched = passes('route', `${printRef(route.ref)} ${field} on ${printRef(object)} leads to ${backends}`, [
    object,
    route.ref,
  ])
  const branches = references.map(({ reference, at }, share): readonly Hop[] => {
    const place = { object: route.ref, field: `${field}.backendRefs[${at}]` }
    const { kind = 'Service', name, namespace = route.ref.namespace ?? '', port } = reference
    const { failure } = rule.targets[share] ?? rule.targets[0] ?? {}
    if (kind !== 'Service' && model === undefined)
      return [
        unknown('backend', { ...place, what: `a backend of kind ${kind} is not evaluated`, fix: 'try the request' }),
      ]
    if (failure?.includes('ReferenceGrant')) {
      const isCertain =
        scene.knows('ReferenceGrant', namespace) ||
        (!scene.input.isCluster && scene.snapshot.services.get(name, namespace) !== undefined)
      return [
        (isCertain ? fails : unknown)('route', {
          ...place,
          what: failure,
          fix: `add a ReferenceGrant in namespace ${namespace} from ${route.ref.kind}s of namespace ${route.ref.namespace}`,
        }),
      ]
    }
    const hops = callBackend(scene, from, {
      owner: route.ref,
      field: place.field,
      service: { kind: 'Service', namespace, name },
      port,
    })
    const isExplained = hops[0]?.verdict !== 'reaches' || failure === undefined
    return isExplained ? hops : [fails('route', { ...place, what: failure, fix: 'correct the rule' })]
  })
  const none = [
    fails('route', {
      what: 'the rule has no backend with a weight above 0',
      object: route.ref,
      field: `${field}.backendRefs`,
      fix: 'add a backend',
    }),
  ]
  return {
    hops: andThen([matched, ...checks], () =>
      branches.length > 0 ? shared(branches, 'backends') : doubts.length > 0 ? [] : none,
    ),
  }
}

function originalOf({ snapshot }: Scene, { kind, name, namespace }: ObjectRef): GatewayRoute | undefined {
  return (snapshot as GatewaySnapshot)[kind === 'HTTPRoute' ? 'httpRoutes' : 'grpcRoutes']?.get(name, namespace)
}

function listenerHops(scene: Scene, { gateway, model }: Parent, listener: ResolvedListener): readonly Hop[] {
  const { fault, ref, object } = listener
  if (fault !== undefined && (model !== undefined || isSpecReason(fault.reason))) {
    const isOpen = fault.reason === 'RefNotPermitted' && !scene.knows('ReferenceGrant')
    return [
      (isOpen ? unknown : fails)('route', {
        what: `listener ${object.name} is invalid: ${fault.message}`,
        object: ref,
        field: fault.path ?? '',
        fix: 'correct the listener',
      }),
    ]
  }
  const secrets = (object.tls?.certificateRefs ?? []).map(({ name, namespace = ref.namespace ?? '' }) => ({
    kind: 'Secret',
    namespace,
    name,
  }))
  const [absent] = secrets.filter(
    ({ name, namespace }) => name !== vendorCertificate && !scene.snapshot.secrets.get(name, namespace),
  )
  // In files, cert-manager or a secret store may still create it.
  if (absent !== undefined && scene.input.isCluster && scene.knows('Secret', absent.namespace))
    return [missing(scene, 'route', absent, { object: ref, field: 'spec.listeners', fix: 'create the TLS Secret' })]
  const className = gateway.object.spec?.gatewayClassName ?? ''
  if (
    scene.input.isCluster &&
    scene.knows('GatewayClass') &&
    !(scene.snapshot as GatewaySnapshot).gatewayClasses?.get(className)
  )
    return [
      missing(
        scene,
        'route',
        { kind: 'GatewayClass', name: className },
        { object: gateway.ref, field: 'spec.gatewayClassName', fix: 'use a class that exists' },
      ),
    ]
  const { status } = gateway.object as {
    readonly status?: {
      readonly listeners?: readonly { readonly name: string; readonly conditions?: readonly Condition[] }[]
    }
  }
  const reported = status?.listeners
    ?.find(({ name }) => name === object.name)
    ?.conditions?.find((one) => one.type === 'Programmed' && one.status === 'False')
  return reported
    ? [
        fails('route', {
          what: `the controller has not programmed listener ${object.name}: ${reported.message}`,
          object: ref,
          field: 'status.listeners',
          fix: "see the controller's logs",
        }),
      ]
    : []
}

function notAttached(scene: Scene, { gateway, model }: Parent, route: ResolvedRoute): Hop | undefined {
  const keys = [gateway, ...gateway.listenerSets].map(({ ref }) => printRef(ref))
  const accepted = route.parents
    .filter(({ parentRef }) => keys.includes(parentKey(route.ref, parentRef)))
    .flatMap(({ conditions }) => conditions.filter(({ type }) => type === 'Accepted'))
  const fault = accepted.find(({ status }) => status === 'False')
  if (fault === undefined) return undefined
  const trouble = {
    what: `${printRef(route.ref)} is not accepted: ${fault.message}`,
    object: route.ref,
    field: fault.path ?? '',
    fix: "make the route's parentRefs and hostnames fit the listener and its allowedRoutes",
  }
  const bySelector =
    fault.reason === 'NotAllowedByListeners' &&
    gateway.listeners.some(({ object }) => object.allowedRoutes?.namespaces?.from === 'Selector')
  if (bySelector && scene.policies.facts.namespaceLabels(route.ref.namespace ?? '') === undefined)
    return unknown('route', {
      ...trouble,
      what: `whether the route attaches depends on the labels of Namespace ${route.ref.namespace}`,
      fix: howToKnow(scene.input, 'Namespace'),
    })
  return (model !== undefined || isSpecReason(fault.reason) ? fails : unknown)('route', trouble)
}

/** What the controller itself has written about the route. */
function reportedFault(route: GatewayRoute | undefined, gateway: ObjectRef): readonly Hop[] {
  const { status } = (route ?? {}) as {
    readonly status?: {
      readonly parents?: readonly {
        readonly parentRef?: { readonly name?: string }
        readonly conditions?: readonly Condition[]
      }[]
    }
  }
  const accepted = (status?.parents ?? [])
    .filter(({ parentRef }) => parentRef?.name === gateway.name)
    .flatMap(({ conditions = [] }) => conditions.filter(({ type }) => type === 'Accepted'))
  const [first] = accepted
  if (route === undefined || first === undefined || accepted.some((one) => one.status !== 'False')) return []
  return [
    fails('route', {
      what: `the controller has not accepted the route: ${first.message}`,
      object: refOf(route),
      field: 'status.parents',
      fix: 'correct what the message names',
    }),
  ]
}

function vendorFilters({
  filters = [],
  backendRefs = [],
}: NonNullable<NonNullable<GatewayRoute['spec']>['rules']>[number]): readonly string[] {
  return [...filters, ...backendRefs.flatMap((one) => one.filters ?? [])]
    .filter(({ type }) => type === 'ExtensionRef' || type === 'ExternalAuth')
    .map(({ type, extensionRef }) =>
      extensionRef ? `the filter ${extensionRef.kind} ${extensionRef.name}` : `the filter ${type}`,
    )
}

/** Policies that attach to these objects. Those that may deny make the verdict unknown; others are noted. */
function vendorPolicies(scene: Scene, targets: readonly ObjectRef[]): readonly Hop[] {
  const annotations = targets.flatMap((ref) =>
    vendorAnnotations(
      (ref.kind === 'Gateway'
        ? (scene.snapshot as GatewaySnapshot).gateways?.get(ref.name, ref.namespace)
        : originalOf(scene, ref)) ?? {},
    ),
  )
  if (annotations.length > 0) scene.notes.add(`not evaluated: the annotations ${annotations.join(', ')}`)
  return scene.input.objects
    .filter(isVendorNetworking)
    .map(withDefaultNamespace)
    .flatMap(
      (
        policy: KubeObject & { readonly spec?: { readonly targetRef?: ObjectRef; readonly targetRefs?: ObjectRef[] } },
      ) => {
        const references = [policy.spec?.targetRef ?? [], policy.spec?.targetRefs ?? []].flat()
        const isAttached = references.some((one) =>
          targets.some(
            ({ kind, name, namespace }) =>
              one?.kind === kind && one.name === name && policy.metadata?.namespace === namespace,
          ),
        )
        if (!isAttached) return []
        const what = `not evaluated: ${printRef(refOf(policy))}`
        if (/Security|Auth|Access/.test(policy.kind ?? ''))
          return [unknown('route', { what, object: refOf(policy), fix: 'check that policy, or try the request' })]
        scene.notes.add(what)
        return []
      },
    )
}

function chooseRule(
  listeners: readonly ResolvedListener[],
  request: WebRequest,
  model: Model | undefined,
  gateway: ObjectRef,
): { readonly route: ResolvedRoute; readonly rule: ResolvedRule; readonly isRegex: boolean } | undefined {
  const routes = listeners.flatMap((listener) => listener.routes)
  if (model !== undefined) {
    const traced = simulateGateway(model, request, `${gateway.namespace}/${gateway.name}`)
    const [first] = traced?.rules ?? []
    const route = routes.find(({ ref }) => first !== undefined && printRef(ref) === printRef(first.route))
    return route && first && { route, rule: first.rule, isRegex: traced?.isUncertain === true }
  }
  for (const name of coveringHostnames(request.host)) {
    const [best] = routes
      .filter(({ hostnames }) => hostnames.includes(name))
      .flatMap((route) =>
        route.rules.flatMap((rule) =>
          rule.matches.filter((match) => mayMatch(match, request)).map((match) => ({ route, rule, match })),
        ),
      )
      .sort((a, b) => compareMatches(a.match, b.match))
    if (best === undefined) continue
    const { pathType, headers, queryParams } = best.match
    return {
      ...best,
      isRegex: [pathType, ...[...headers, ...queryParams].map(({ type }) => type)].includes('RegularExpression'),
    }
  }
  return undefined
}

/** A regular expression is never run: it may match unless its literal start rules that out. */
function mayMatch(
  { pathType, path, pathSuffix = '', method, headers, queryParams }: ResolvedMatch,
  request: WebRequest,
): boolean {
  const [asked = '/', query = ''] = request.path.split('?')
  const sent = new Map(Object.entries(request.headers ?? {}).map(([name, value]) => [name.toLowerCase(), value]))
  const holds = ({ type, value }: ResolvedMatch['headers'][number], found: string | null | undefined): boolean =>
    found != null && (type === 'RegularExpression' || found === value)
  const start = path.includes('|') ? '' : (/^\^?([\w/-]*)(?![?*{])/.exec(path)?.[1] ?? '')
  const fits =
    pathType === 'Exact'
      ? asked === path
      : pathType === 'PathPrefix'
        ? `${asked}/`.startsWith(`${path}/`)
        : asked.startsWith(start)
  return (
    fits &&
    asked.endsWith(pathSuffix) &&
    (method === undefined || method === (request.method ?? 'GET')) &&
    headers.every((one) => holds(one, sent.get(one.name))) &&
    queryParams.every((one) => holds(one, new URLSearchParams(query).get(one.name)))
  )
}
