// What a controller demands of a client. `diff` and `explain` both read it here.

import type { ObjectRef } from '@kubewire/kube-model'
import type { RouteFilter } from '@kubewire/kube-model/gateway'
import type { Backend, Model, SimulatedRequest } from '@kubewire/nginx-gen'
import { type GatewayTrace, type Protections, protectionsOf } from '@kubewire/nginx-gen/gateway'
import type { Branch } from '@kubewire/nginx-gen/internal'
import type { Demand, Login } from './client.ts'

/** What applies to one simulated request. The demands are those on a client at the simulated address. */
export interface Access extends Login {
  readonly protections: Protections
  /** As nginx's `ssl_verify_client`. */
  readonly certificateMode: string
}

/** Reads a branch that was simulated with `forSimulation` and `withPassword`. */
export function accessOf(
  model: Model,
  { scheme }: SimulatedRequest,
  { trace, decision, features = model.plain, target }: Branch,
  gateway?: GatewayTrace,
): Access {
  // `no-auth-locations` goes by the path of the location. For the prefix `/a`, that is `/a` or `/a/`.
  const path = gateway ? trace.variables['location_path'] : trace.location.at(-1)?.args.at(-1)?.replace(/^\^/, '')
  const protections = protectionsOf(model, features, path ?? '', target)
  const { passwords, authUrl, satisfiesAny } = protections
  const clientAuth = decision.server?.clientAuth?.kind === 'verify' ? decision.server.clientAuth : undefined
  const validation = gateway?.port.clientValidation
  const ofListener = validation && (validation.isOptional ? 'optional_no_ca' : 'on')
  const certificateMode = ofListener ?? clientAuth?.verifyClient ?? 'off'
  const facts = new Set(trace.steps.map(({ fact }) => fact))
  const demands: Demand[] = []
  // nginx verifies a certificate only on a TLS connection, but compares its name on any.
  if (
    !facts.has('passthrough') &&
    (clientAuth?.matchCn !== undefined || (certificateMode === 'on' && scheme === 'https'))
  )
    demands.push({ kind: 'client certificate', accepts: ['a certificate'] })
  // The trace names only the check that decides, and none if the address suffices or a snippet turns them off.
  const isChecked = facts.has('needs-password') || facts.has('needs-subrequest') || facts.has('address-denied')
  if (facts.has('needs-password') || (isChecked && passwords !== undefined))
    demands.push({ kind: 'basic authentication', accepts: passwords ?? ['a snippet'] })
  if (facts.has('needs-subrequest') || (isChecked && authUrl !== undefined))
    demands.push({ kind: 'external authentication', accepts: [authUrl ?? 'a snippet'] })
  return { demands, satisfiesAny, protections, certificateMode }
}

/** By the specification, for a Gateway that is not simulated. */
export function demandOf({ externalAuth }: RouteFilter, route: ObjectRef): readonly Demand[] {
  if (externalAuth === undefined) return []
  const { name, namespace = route.namespace, port } = externalAuth.backendRef ?? {}
  const url = `http://${name}.${namespace}.svc:${port}${externalAuth.http?.path ?? ''}`
  return [{ kind: 'external authentication', accepts: [url] }]
}

/** The simulation stops at a missing password. Whether the client has a valid one is decided later. */
export function withPassword(request: SimulatedRequest): SimulatedRequest {
  return { ...request, headers: { authorization: 'Basic x', ...request.headers } }
}

/** It also matches the simulated client, which has no certificate. */
const anyName = '.*'

/**
 * A model in which a simulated client can get to the backend: every backend that `exists` has an endpoint, and the name that a
 * certificate must have is `anyName`. It keeps only the servers that `isWanted`, since they are all rendered.
 */
export function forSimulation(
  model: Model,
  isWanted: (server: Model['servers'][number]) => boolean,
  exists: (backend: Backend) => boolean = ({ service }) => service !== undefined,
): Model {
  const endpoints = [{ address: '192.0.2.1', port: 80 }]
  const servers = model.servers.filter(isWanted).map((server) => {
    if (server.clientAuth?.kind !== 'verify' || server.clientAuth.matchCn === undefined) return server
    return { ...server, clientAuth: { ...server.clientAuth, matchCn: anyName } }
  })
  const backends = model.backends.map((one) => (exists(one) ? { ...one, endpoints } : one))
  return { ...model, servers, backends }
}
