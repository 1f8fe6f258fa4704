// `generateNginx` converts Ingresses to a configuration for stock nginx, which has no Lua module. This file warns about
// the features that are lost compared with ingress-ts, this project's ingress controller. None of these gaps lets a
// request bypass an access rule. The `fallback` of each warning says what happens instead.

import { type KubeObject, type ObjectRef, type Problem, printRef, refOf } from '@kubewire/kube-model'
import { gatewayKindOf } from '@kubewire/kube-model/gateway'
import { staticEndpoints } from '../generate/nginx-conf/static-balancing.ts'
import type { Translation } from '../generate/translate-cluster.ts'
import type { Backend } from '../read/model/backend.ts'
import type { Model } from '../read/model/model.ts'
import { catchAllHost, type Server } from '../read/model/server.ts'
import { defaultCertificateId } from '../read/model/tls.ts'

/**
 * Returns a warning for each unsupported feature that `objects` use. The second argument is the result of converting
 * them: the model of nginx.conf, and the objects that were accepted. `resolvers` lists the DNS servers for nginx.
 */
export function unsupportedFeatureWarnings(
  objects: readonly KubeObject[],
  { value: model, accepted }: Translation,
  resolvers: readonly string[],
): readonly Problem[] {
  const served = new Set(accepted.map(printRef))
  const [namespace = '', name = ''] = (model.options.configMap ?? '').split('/')
  const prefix = `${model.options.annotationsPrefix}/`
  const routes = objects.filter((object) => gatewayKindOf(object)?.endsWith('Route'))
  const annotatedIngresses = objects
    .filter(({ kind, metadata }) => kind === 'Ingress' && metadata?.annotations)
    .filter((ingress) => served.has(printRef(refOf(ingress))))
  return [
    ...routes.map((route) => missingModuleWarning(refOf(route), 'Gateway API', 'the route is not served')),
    ...model.backends.flatMap(backendProblems),
    ...Object.entries(model.settings).flatMap(([key, value]) =>
      settingProblems({ kind: 'ConfigMap', namespace, name }, key, String(value), resolvers),
    ),
    ...annotatedIngresses.flatMap((ingress) => annotationProblems(ingress, prefix, resolvers)),
    ...certificateProblems(model),
    ...model.servers.flatMap((server) => redirectProblems(server, model)),
  ]
}

/**
 * Corrects the stated effect of a certificate problem. Without a default certificate, ingress-ts falls back to a
 * self-signed one, but stock nginx has none.
 */
export function correctCertificateFallback(problem: Problem, { tls }: Model): Problem {
  const rejectsHttps = problem.code === 'NGX_CERTIFICATE' && tls.defaultCertificate === undefined
  return rejectsHttps ? { ...problem, fallback: 'a host without a certificate rejects HTTPS connections' } : problem
}

function backendProblems(backend: Backend): readonly Problem[] {
  const { service, affinity, balancing, endpoints } = backend
  if (service === undefined) return []
  const problems: Problem[] = []
  if (affinity !== undefined) problems.push(missingModuleWarning(service, 'cookie affinity', 'sessions are not sticky'))
  if (balancing.kind === 'ewma')
    problems.push(missingModuleWarning(service, 'load-balance: ewma', 'round robin is used'))
  if (balancing.kind === 'hash' && balancing.subsetSize !== undefined)
    problems.push(missingModuleWarning(service, 'upstream-hash-by-subset', 'each key has one endpoint'))
  // `staticEndpoints` leaves out the DNS names, which only ExternalName Services have.
  if (staticEndpoints(backend).length < endpoints.length)
    problems.push(missingModuleWarning(service, 'resolving an ExternalName', 'requests get 503'))
  return problems
}

function annotationProblems(ingress: KubeObject, prefix: string, resolvers: readonly string[]): readonly Problem[] {
  return Object.entries(ingress.metadata?.annotations ?? {})
    .filter(([key]) => key.startsWith(prefix))
    .flatMap(([key, value]) => settingProblems(refOf(ingress), key.slice(prefix.length), value, resolvers))
}

/** Returns the warnings for one annotation or ConfigMap key. */
function settingProblems(
  object: ObjectRef,
  key: string,
  value: string,
  resolvers: readonly string[],
): readonly Problem[] {
  // These values leave the feature off.
  if (value === '' || value === 'false') return []
  if (['ssl-passthrough', 'stream-snippet', 'enable-ocsp'].includes(key))
    return [missingModuleWarning(object, key, 'it is ignored')]
  if (key === 'auth-signin' || key === 'global-auth-signin')
    return [
      missingModuleWarning(
        object,
        `escaping the return address of ${key}`,
        'the sign-in page loses what follows the first &',
      ),
    ]
  // A URL needs a resolver unless its host is an IP address.
  const needsDns =
    ['auth-url', 'global-auth-url', 'mirror-target'].includes(key) && !/^\w+:\/\/(?:\[|[\d.]+(?:[:/$]|$))/.test(value)
  if (!needsDns || resolvers.length > 0) return []
  const fallback = key === 'mirror-target' ? 'nothing is mirrored' : 'requests get 500'
  return [warning('NGX_NEEDS_OPTION', object, `the host name in ${key} needs the option resolvers`, fallback)]
}

/** Warns about hosts that need the default certificate, if there is none. */
function certificateProblems({ servers, tls }: Model): readonly Problem[] {
  if (tls.defaultCertificate !== undefined) return []
  const problems: Problem[] = []
  for (const { host, certificate, locations } of servers) {
    if (certificate !== defaultCertificateId || host === catchAllHost) continue
    const ingress = firstIngressOf(locations)
    if (ingress === undefined) continue
    const message = `${host} has no certificate; pass its Secret, or name one in the option defaultCertificate`
    problems.push(warning('NGX_NEEDS_OPTION', ingress, message, 'HTTPS connections are rejected'))
  }
  return problems
}

/**
 * Warns about names whose HTTPS redirect differs from ingress-ts. ingress-ts redirects if the requested name has a
 * certificate. Stock nginx makes one decision for the host and all its aliases.
 */
function redirectProblems({ host, aliases, certificate, locations }: Server, { tls }: Model): readonly Problem[] {
  const hasCertificate = (name: string): boolean => {
    if (name === catchAllHost) return false
    const wildcard = name.replace(/^[^.]+/, '*')
    return Object.hasOwn(tls.hosts, name) || Object.hasOwn(tls.hosts, wildcard)
  }
  // Without Lua, the server block redirects if its own host has a certificate.
  const serverRedirects = certificate !== undefined
  const ingress = firstIngressOf(locations)
  if (ingress === undefined) return []
  const fallback = serverRedirects
    ? 'HTTP is redirected without a certificate'
    : 'HTTP is served; list the host under tls'
  return [host, ...aliases]
    .filter((name) => hasCertificate(name) !== serverRedirects)
    .map((name) => missingModuleWarning(ingress, `deciding on ssl-redirect for the name ${name}`, fallback))
}

function firstIngressOf(locations: Server['locations']): ObjectRef | undefined {
  return locations.find(({ route }) => route.ingress !== undefined)?.route.ingress
}

function missingModuleWarning(object: ObjectRef, feature: string, fallback: string): Problem {
  return warning('NGX_NEEDS_MODULE', object, `${feature} needs a module that stock nginx lacks`, fallback)
}

function warning(code: string, object: ObjectRef, message: string, fallback: string): Problem {
  return { code, severity: 'warning', object, path: '', message, fallback }
}
