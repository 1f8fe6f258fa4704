// A deprecated fast path for new Ingresses on new hosts, kept for library users. The new Ingresses are rendered on
// their own, at a cost that does not depend on the size of the cluster. Any change that could involve another Ingress
// needs a full rendering.

import {
  type ClusterSnapshot,
  deepEqual,
  type EndpointSlice,
  type Ingress,
  type Problem,
  serviceNameLabel,
} from '@kubewire/kube-model'
import { collectionOf } from '../control/quarantine/collection-of.ts'
import { type DynamicData, externalNames } from '../generate/shared-memory/backends.ts'
import type { DataChange, NginxState } from '../generate/shared-memory/changes.ts'
import { acmeChallengePath } from '../read/claims/claims.ts'
import { type Backend, backendLabel, defaultBackendName } from '../read/model/backend.ts'
import { catchAllHost, type Server } from '../read/model/server.ts'

type StateWithProblems = NginxState & { readonly problems: readonly Problem[] }

/**
 * Returns a snapshot with only these Ingresses, their Services, and the EndpointSlices of Services with those names in
 * any namespace. Other kinds are unchanged.
 */
export function snapshotOfIngresses(snapshot: ClusterSnapshot, ingresses: readonly Ingress[]): ClusterSnapshot {
  const services = ingresses.flatMap((ingress) =>
    serviceNames(ingress).flatMap((name) => snapshot.services.get(name, ingress.metadata?.namespace) ?? []),
  )
  const names = new Set(services.map(({ metadata }) => metadata?.name))
  const slices: EndpointSlice[] = []
  for (const slice of snapshot.endpointSlices)
    if (names.has(slice.metadata?.labels?.[serviceNameLabel])) slices.push(slice)
  return {
    ...snapshot,
    ingresses: collectionOf(ingresses),
    services: collectionOf(services),
    endpointSlices: collectionOf(slices),
  }
}

function serviceNames({ spec }: Ingress): readonly string[] {
  const backends = (spec?.rules ?? []).flatMap(({ http }) => (http?.paths ?? []).map(({ backend }) => backend))
  return [spec?.defaultBackend, ...backends].flatMap((backend) => backend?.service?.name ?? [])
}

/**
 * Returns the entries to add to the shared memory of a running nginx so that it also serves `added`, which is a
 * rendering of only the new Ingresses.
 *
 * @returns `undefined` if a full rendering or a reload is needed
 *
 * @deprecated Since 0.2.0. Use `translateIngresses` and `renderRouted`.
 */
export function planAddition(running: StateWithProblems, added: StateWithProblems): DataChange | undefined {
  const { model, data } = added
  // `NGX_CANARY` reports a canary Ingress that is not attached to a main Ingress. It might belong to a new Ingress.
  if (running.problems.some(({ code }) => code === 'NGX_CANARY')) return undefined
  if (added.problems.some(({ object }) => object.kind === 'Ingress')) return undefined
  // The running nginx.conf must already have every settings class that the new routes use. `rendered` lists the classes
  // that it has.
  if (added.classes.some((name) => !running.rendered.includes(name))) return undefined
  // This fast path does not handle www redirects, stream snippets or ExternalName Services.
  if (model.wwwRedirects.length + model.streamSnippets.length + externalNames(model).length > 0) return undefined
  // An ACME solver's server depends on the wildcards and aliases of other Ingresses.
  if ([...model.servers, ...running.model.servers].some(hasChallengePath)) return undefined
  // Each new host must be `routed`: served from the routing table, without a `server` block.
  if (!model.servers.every((server) => added.routed.has(server.host) && isNewHost(server, running))) return undefined
  if (!model.backends.every((backend) => canAddBackend(backend, running, data))) return undefined
  const newEntriesOf = (kind: keyof DynamicData): DataChange['routes'] =>
    Object.fromEntries(Object.entries(data[kind]).filter(([key]) => !Object.hasOwn(running.data[kind], key)))
  return {
    backends: newEntriesOf('backends'),
    servers: newEntriesOf('servers'),
    certificates: newEntriesOf('certificates'),
    routes: newEntriesOf('routes'),
  }
}

function hasChallengePath({ locations }: Server): boolean {
  return locations.some(({ route }) => acmeChallengePath.test(route.rulePath))
}

/** Reports whether a host can be added without affecting a host that nginx already serves. */
function isNewHost({ host, aliases, passthrough, locations }: Server, { model, data }: NginxState): boolean {
  // The catch-all server already exists, so it is acceptable only if the new Ingresses add no location to it.
  if (host === catchAllHost) return locations.every(({ route }) => route.ingress === undefined)
  if (aliases.length > 0 || passthrough !== undefined) return false
  if (Object.hasOwn(data.routes, host) || Object.hasOwn(data.servers, host)) return false
  return !model.servers.some((server) => server.host === host)
}

/**
 * Reports whether a backend is the default backend, is new, or is identical to the running backend of the same name.
 * `backendLabel` removes the suffix that distinguishes Services with the same `namespace-service-port`, so a backend
 * whose name collides with a running one does not count as new.
 */
function canAddBackend({ name, service }: Backend, running: NginxState, data: DynamicData): boolean {
  if (name === defaultBackendName || !Object.hasOwn(running.data.backends, backendLabel(name))) return true
  const runningBackend = running.model.backends.find((one) => one.name === name)
  return deepEqual(runningBackend?.service, service) && running.data.backends[name] === data.backends[name]
}
