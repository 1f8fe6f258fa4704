// A request through an HTTP or HTTPS listener and its routes.

import { printRef } from '@kubewire/kube-model'
import { coveringHostnames, type GatewayRoute } from '@kubewire/kube-model/gateway'
import { howToKnow } from '../../input/knows.ts'
import type { Peer } from '../../policy/network-policy.ts'
import { callBackend, type RouteResult, type WebRequest } from './entrance.ts'
import { listenerHops, notAttached, originalOf, type Parent, reportedFault, vendorPolicies } from './gateway-checks.ts'
import { andThen, fails, type Hop, passes, shared, unknown } from './hop.ts'
import { chooseRule } from './http-route-match.ts'
import { missing, type Scene } from './scene.ts'

/** The hops from the listener on. */
export function throughGateway(scene: Scene, parent: Parent, from: Peer, request: WebRequest): RouteResult {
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
