// Ingresses: through the nginx simulation for the classes of ingress-nginx, and by the specification for all others.

import {
  groupBy,
  type Ingress,
  type IngressBackend,
  type ObjectRef,
  printRef,
  refOf,
  sortedObjects,
} from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import { servingBackends, type Trace } from '@kubewire/nginx-gen'
import { type Controller, findController, nginxClasses } from '../../input/find-controller.ts'
import type { KnownPod } from '../../input/pod-index.ts'
import { isProtection, vendorAnnotations } from '../../input/vendor-objects.ts'
import type { Peer } from '../../policy/network-policy.ts'
import { explainAnswer } from '../ask-request.ts'
import { simulateIngress } from '../simulate-ingress.ts'
import { callBackend, type Entrance, type RouteResult, type WebRequest } from './entrance.ts'
import { andThen, fails, type Hop, passes, shared, unknown } from './hop.ts'
import { missing, type Scene } from './scene.ts'

const nginx = 'nginx.ingress.kubernetes.io/'

/** One entrance for each class that has an Ingress for the host. */
export function ingressEntrances(scene: Scene, main: Controller, host: string): readonly Entrance[] {
  const claims = sortedObjects(scene.snapshot.ingresses).filter((ingress) => rankOf(ingress, host) !== undefined)
  return [...groupBy(claims, (ingress) => classOf(ingress) ?? '')].map(([name, ingresses]) => {
    const controller = nginxController(scene, main, name, ingresses)
    const pods = controllerPods(scene, name, controller !== undefined)
    const rank = Math.min(...ingresses.map((ingress) => rankOf(ingress, host) ?? 2))
    const first = ingresses.find((ingress) => rankOf(ingress, host) === rank) ?? {}
    return {
      name: name === '' ? 'the Ingress controller' : `the controller of class ${name}`,
      isOther: name !== '' && controller !== main,
      rank,
      pods,
      addresses: ingresses.flatMap(({ status }) =>
        (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) => ip ?? hostname ?? []),
      ),
      route: (from, request) => {
        const unserved = classHop(scene, name, first, main)
        if (unserved[0]?.verdict === 'fails') return { hops: unserved }
        const result = controller
          ? throughNginx(scene, controller, ingresses, first, from, request)
          : bySpecification(scene, ingresses, first, from, request)
        return { ...result, hops: [...unserved, ...result.hops] }
      },
    }
  })
}

function hostRank(pattern: string, host: string): number | undefined {
  const rank = [host, host.replace(/^[^.]+/, '*'), ''].indexOf(pattern)
  return rank < 0 ? undefined : rank
}

function rankOf({ spec, metadata }: Ingress, host: string): number | undefined {
  const aliases = metadata?.annotations?.[`${nginx}server-alias`]?.split(/[\s,]+/).filter(Boolean) ?? []
  const hosts = [
    ...(spec?.rules ?? []).map((rule) => rule.host ?? ''),
    ...aliases,
    ...(spec?.defaultBackend && !spec.rules?.length ? [''] : []),
  ]
  const ranks = hosts.flatMap((one) => hostRank(one, host) ?? [])
  return ranks.length === 0 ? undefined : Math.min(...ranks)
}

function nginxController(
  scene: Scene,
  main: Controller,
  name: string,
  ingresses: readonly Ingress[],
): Controller | undefined {
  const names = new Set(main.others.map((one) => printRef(refOf(one))))
  if (ingresses.some((one) => !names.has(printRef(refOf(one))))) return main
  if (nginxClasses(main).includes(name))
    return findController(scene.input, { ...scene.options.ingress, ingressClass: name })
  const isAnnotated = ingresses.some((one) => vendorAnnotations(one).some((key) => key.startsWith(nginx)))
  return name === '' && isAnnotated
    ? findController(scene.input, { ...scene.options.ingress, watchWithoutClass: true })
    : undefined
}

function controllerPods({ pods, snapshot }: Scene, name: string, isNginx: boolean): readonly KnownPod[] {
  const wordsOf = ({ spec }: KnownPod): readonly string[] =>
    (spec.containers ?? []).flatMap(({ command = [], args = [] }) => [...command, ...args])
  const appOf = ({ labels }: KnownPod): string => labels['app.kubernetes.io/name'] ?? labels['app'] ?? ''
  const candidates = pods.all.filter(
    ({ ref, labels }) =>
      !ref.kind.endsWith('Job') && !/admission|default-backend/.test(labels['app.kubernetes.io/component'] ?? ''),
  )
  if (!isNginx) {
    const product = /traefik|haproxy|kong|apisix/.exec(
      `${snapshot.ingressClasses.get(name)?.spec?.controller} ${name}`,
    )?.[0]
    return product === undefined
      ? []
      : candidates.filter((pod) => new RegExp(`^${product}(?:-ingress)?$`).test(appOf(pod)))
  }
  const all = candidates.filter(
    (pod) =>
      /^ingress-(?:nginx|ts)$/.test(appOf(pod)) ||
      wordsOf(pod).some((word) => /^\/nginx-ingress-controller$|^--controller-class=k8s\.io\//.test(word)),
  )
  const controller = snapshot.ingressClasses.get(name)?.spec?.controller
  const flag = (pod: KnownPod, prefix: string): string | undefined =>
    wordsOf(pod)
      .find((word) => word.startsWith(prefix))
      ?.slice(prefix.length)
  return all.filter(
    (pod) =>
      (flag(pod, '--ingress-class=') ?? 'nginx') === (name || 'nginx') ||
      (flag(pod, '--controller-class=') ?? 'k8s.io/ingress-nginx') === controller,
  )
}

/** A hop if no controller may take the Ingress. */
function classHop(scene: Scene, name: string, ingress: Ingress, main: Controller): readonly Hop[] {
  const classes = scene.input.objects
    .filter(({ kind }) => kind === 'IngressClass')
    .map(({ metadata }) => metadata?.name)
  const isTaken = ingress.status?.loadBalancer?.ingress?.length || !main.others.includes(ingress)
  if (isTaken || classes.includes(name) || ingress.metadata?.annotations?.['kubernetes.io/ingress.class'] !== undefined)
    return []
  if (!scene.knows('IngressClass') || (classes.length === 0 && !scene.input.isCluster)) {
    scene.notes.add(
      name === ''
        ? `${printRef(refOf(ingress))} has no class; a default controller is assumed`
        : `a controller for class ${name} is assumed`,
    )
    return []
  }
  const trouble = {
    object: refOf(ingress),
    field: 'spec.ingressClassName',
    fix: classes.length > 0 ? `use the class ${classes.join(' or ')}` : 'install an ingress controller',
  }
  if (name !== '')
    return [
      fails('route', { ...trouble, what: `IngressClass ${name} does not exist, so no controller serves the Ingress` }),
    ]
  const isOnlyNginx = [...scene.snapshot.ingressClasses].every(
    ({ spec }) => spec?.controller === 'k8s.io/ingress-nginx',
  )
  const isIgnored = isOnlyNginx && (classes.length === 0 || controllerPods(scene, 'nginx', true).length > 0)
  return [
    (isIgnored ? fails : unknown)('route', {
      ...trouble,
      what: 'the Ingress has no class, and only some controllers serve such Ingresses',
    }),
  ]
}

interface Rule {
  readonly ingress: Ingress
  readonly host: string
  readonly path: string
  readonly pathType: string
  readonly field: string
  readonly backend: IngressBackend | undefined
}

function rulesIn(ingresses: readonly Ingress[]): readonly Rule[] {
  return ingresses.flatMap((ingress) => [
    ...(ingress.spec?.rules ?? []).flatMap(({ host = '', http }, r) =>
      (http?.paths ?? []).map(({ path = '/', pathType = 'ImplementationSpecific', backend }, p) => ({
        ingress,
        host,
        path,
        pathType,
        backend,
        field: `spec.rules[${r}].http.paths[${p}]`,
      })),
    ),
    ...(ingress.spec?.defaultBackend
      ? [
          {
            ingress,
            host: '',
            path: '',
            pathType: 'default',
            backend: ingress.spec.defaultBackend,
            field: 'spec.defaultBackend',
          },
        ]
      : []),
  ])
}

function toBackend(
  scene: Scene,
  from: Peer,
  { ingress, field, backend, pathType }: Rule,
  servicePort?: number,
): readonly Hop[] {
  const owner = refOf(ingress, 'Ingress')
  const { name, port } = backend?.service ?? {}
  const place = pathType === 'default' ? field : `${field}.backend`
  if (name === undefined || port?.name === 'use-annotation')
    return [
      unknown('route', {
        what: 'the backend is defined by the controller, not by a Service',
        object: owner,
        field: place,
        fix: "see the controller's documentation",
      }),
    ]
  return callBackend(scene, from, {
    owner,
    field: `${place}.service`,
    service: { ...owner, kind: 'Service', name },
    port: servicePort ?? (port?.name || port?.number),
  })
}

function noPath(first: Ingress, rules: readonly Rule[], { path, host }: WebRequest): Hop {
  const paths = [
    ...new Set(
      rules.filter((rule) => hostRank(rule.host, host) !== undefined).map((rule) => `${rule.path} (${rule.pathType})`),
    ),
  ]
  const what = `no path matches ${path}, so the answer is 404`
  return fails('route', {
    what,
    object: refOf(first),
    field: 'spec.rules',
    message: `${what}; there is ${paths.slice(0, 5).join(', ') || 'none'}`,
    fix: 'add the path, or use pathType Prefix',
  })
}

function throughNginx(
  scene: Scene,
  { translation }: Controller,
  ingresses: readonly Ingress[],
  first: Ingress,
  from: Peer,
  request: WebRequest,
): RouteResult {
  const { value: model, problems, refused } = translation
  // The controller's Service maps its ports to nginx's.
  const { port: _, ...asked } = { ...request, clientAddress: request.clientIp?.text ?? '192.0.2.99' }
  const trace = simulateIngress(model, asked)
  const { outcome, variables } = trace
  const steps = explainAnswer(asked, trace, model).steps ?? []
  const ingress = scene.snapshot.ingresses.get(variables['ingress_name'] ?? '', variables['namespace'])
  const errorOf = (ref: ObjectRef): (typeof problems)[number] | undefined =>
    problems.find(({ object, severity }) => severity === 'error' && printRef(object) === printRef(ref))
  const rejected = refused.find((ref) => ingresses.some((one) => printRef(refOf(one)) === printRef(ref)))
  const rules = rulesIn(ingresses)
  if (outcome.kind === 'answer' && outcome.location !== undefined)
    return {
      hops: [passes('route', `answers ${outcome.status} to ${outcome.location}`, [refOf(ingress ?? first)], steps)],
      location: outcome.location,
    }
  const serving = servingBackends(model, variables['proxy_upstream_name'], asked)
  const rule =
    rules.find(
      (one) =>
        one.ingress === ingress &&
        one.path === variables['location_path'] &&
        hostRank(one.host, request.host) !== undefined,
    ) ??
    rules.find((one) => one.ingress === ingress && one.path === variables['location_path']) ??
    rules.find((one) => one.ingress === ingress && one.pathType === 'default')
  if (ingress === undefined || rule === undefined) {
    if (rejected === undefined) return { hops: [{ ...noPath(first, rules, request), steps }] }
    const { path = '', message = '' } = errorOf(rejected) ?? {}
    // Whether snippets and risky annotations are allowed depends on settings that the input may lack.
    const isOpen =
      /snippet|risk/.test(`${path} ${message}`) && !scene.knows('ConfigMap') && model.options.configMap === undefined
    return {
      hops: [
        (isOpen ? unknown : fails)('route', {
          what: `the controller rejects ${printRef(rejected)}${isOpen ? ' under its default settings' : ''}`,
          object: rejected,
          field: path,
          message,
          fix: isOpen ? "add the controller's ConfigMap to the input" : 'correct the field',
          steps,
        }),
      ],
    }
  }
  const object = refOf(ingress)
  const access = accessHop(scene, ingress, trace, request, errorOf(object))
  if (access?.verdict === 'fails') return { hops: [{ ...access, steps }] }
  const secret = ingress.spec?.tls?.find(({ hosts }) =>
    hosts?.some((one) => hostRank(one, request.host) !== undefined),
  )?.secretName
  if (
    request.scheme === 'https' &&
    secret &&
    scene.knows('Secret', object.namespace) &&
    !scene.snapshot.secrets.get(secret, object.namespace)
  )
    scene.notes.add(
      `Secret ${object.namespace}/${secret} does not exist, so clients get the default certificate and must skip verification`,
    )
  const rewritten = outcome.kind === 'proxy' && outcome.path !== request.path ? `, as ${outcome.path}` : ''
  const matched = passes(
    'route',
    `${printRef(object)} path ${rule.path || '(default)'} leads to Service ${rule.backend?.service?.name}${rewritten}`,
    [object],
    steps,
  )
  const branches = (serving.length > 0 ? serving : [undefined]).map((share) => {
    const { service, port, canary } = share?.backend ?? {}
    const own = (canary && rules.find(({ backend }) => backend?.service?.name === service?.name)) || rule
    // ingress-nginx also accepts the targetPort.
    const ports =
      service === undefined ? [] : (scene.snapshot.services.get(service.name, service.namespace)?.spec?.ports ?? [])
    const byTarget =
      ports.find((one) => String(one.port) === port || one.name === port) ??
      ports.find((one) => String(one.targetPort) === port)
    return toBackend(scene, from, own, byTarget?.port)
  })
  return { hops: [matched, ...(access ? [access] : []), ...shared(branches, 'backends')] }
}

/** What nginx decides before it proxies. */
function accessHop(
  scene: Scene,
  ingress: Ingress,
  { outcome }: Trace,
  request: WebRequest,
  error: { path: string; message: string } | undefined,
): Hop | undefined {
  const object = refOf(ingress)
  const annotations = ingress.metadata?.annotations ?? {}
  const has = (...names: string[]): string | undefined =>
    names.map((name) => nginx + name).find((key) => key in annotations)
  const fieldOf = (key: string): string => `metadata.annotations["${key}"]`
  const status = outcome.kind === 'answer' ? outcome.status : undefined
  const ranges = has('allowlist-source-range', 'whitelist-source-range', 'denylist-source-range')
  if (ranges !== undefined && request.clientIp === undefined)
    return unknown('route', {
      what: `access depends on the client's address (${annotations[ranges]}), which is not known`,
      object,
      field: fieldOf(ranges),
      fix: 'pass it with --from ADDRESS',
    })
  if (status === 403)
    return fails('route', {
      what: `the controller answers 403 to ${request.clientIp?.text ?? 'this client'}`,
      object,
      field: ranges ? fieldOf(ranges) : '',
      fix: "allow the client's range",
    })
  const basic = has('auth-secret')
  const [name = '', namespace = object.namespace ?? ''] = (annotations[basic ?? ''] ?? '').split('/').reverse()
  if (basic !== undefined && scene.snapshot.secrets.get(name, namespace) === undefined)
    return missing(
      scene,
      'route',
      { kind: 'Secret', namespace, name },
      { object, field: fieldOf(basic), fix: 'create the Secret' },
    )
  const credentials = has('auth-url', 'auth-tls-secret') ?? basic
  if (
    status === 503 &&
    error !== undefined &&
    credentials === undefined &&
    !/Service|port|endpoint/i.test(error.message)
  )
    return fails('route', {
      what: 'the controller denies the location with 503',
      object,
      field: error.path,
      message: error.message,
      fix: 'correct the field',
    })
  if (credentials !== undefined)
    return unknown('route', {
      what: "the client's credentials decide",
      object,
      field: fieldOf(credentials),
      fix: 'try the request with credentials',
    })
  if (outcome.kind === 'proxy' || status === 503) return undefined
  return fails('route', {
    what: status ? `the controller itself answers ${status}` : 'the controller does not proxy the request',
    object,
    fix: 'see the steps of this hop with -v',
  })
}

/** Source: the `pathType` and `host` documentation of networking.k8s.io/v1 Ingress. */
function bySpecification(
  scene: Scene,
  ingresses: readonly Ingress[],
  first: Ingress,
  from: Peer,
  request: WebRequest,
): RouteResult {
  const [path = '/'] = request.path.split('?')
  const rules = rulesIn(ingresses).filter(({ host }) => hostRank(host, request.host) !== undefined)
  const isUnder = (prefix: string): boolean => `${path}/`.startsWith(`${prefix.replace(/\/$/, '')}/`)
  const literal = (rule: Rule): string => rule.path.replace(/^\^/, '').split(/[*([{.+?|$\\]/)[0] ?? ''
  // Under a vendor's annotation a path may be a pattern, whatever its type.
  const isOpen = (rule: Rule): boolean =>
    rule.path !== path &&
    rule.pathType !== 'default' &&
    (rule.pathType === 'ImplementationSpecific' || /[*(]/.test(rule.path))
  const [rule] = rules
    .filter((one) =>
      isOpen(one)
        ? `${path}/`.startsWith(literal(one))
        : one.pathType === 'Exact'
          ? one.path === path
          : isUnder(one.path),
    )
    .sort(
      (a, b) =>
        Number(a.pathType === 'default') - Number(b.pathType === 'default') ||
        (hostRank(a.host, request.host) ?? 0) - (hostRank(b.host, request.host) ?? 0) ||
        literal(b).length - literal(a).length ||
        Number(b.pathType === 'Exact') - Number(a.pathType === 'Exact'),
    )
  const ingress = rule?.ingress ?? first
  const object = refOf(ingress)
  const annotations = vendorAnnotations(ingress)
  if (annotations.length > 0)
    scene.notes.add(`not evaluated: the annotations ${annotations.join(', ')} of ${printRef(object)}`)
  if (rule === undefined) {
    const hop = noPath(first, rules, request)
    // Traefik, for one, matches a Prefix as a string.
    const mayMatch =
      rules.some((one) => one.pathType !== 'Exact' && path.startsWith(one.path)) ||
      annotations.some((key) => /regex|matcher|app-root|redirect-|conditions/.test(key))
    return {
      hops: [
        mayMatch
          ? {
              ...hop,
              verdict: 'unknown',
              fix: 'the specification says 404, but this controller may differ; try the request',
            }
          : hop,
      ],
    }
  }
  const guard = annotations.find((key) => isProtection(key) || /actions\.|conditions\.|snippet/.test(key))
  const doubts = [
    ...(isOpen(rule)
      ? [
          unknown('route', {
            what: `the controller decides whether ${rule.path} matches ${path}`,
            object,
            field: `${rule.field}.pathType`,
            fix: 'use pathType Prefix or Exact',
          }),
        ]
      : []),
    ...(guard
      ? [
          unknown('route', {
            what: `the annotation ${guard} is not evaluated`,
            object,
            field: `metadata.annotations["${guard}"]`,
            fix: "see the controller's documentation, or try the request",
          }),
        ]
      : []),
  ]
  const matched = passes(
    'route',
    `${printRef(object)} path ${rule.path || '(default)'} leads to Service ${rule.backend?.service?.name ?? '(none)'}`,
    [object],
  )
  return { hops: andThen([matched, ...doubts], () => toBackend(scene, from, rule)) }
}
