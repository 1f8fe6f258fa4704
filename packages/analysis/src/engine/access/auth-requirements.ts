// Derives the authentication requirements of a request from its nginx simulation, or from an HTTPRoute's filters.
// It also prepares the simulation, so that a request reaches every check.

import type { ObjectRef } from '@kubewire/kube-model'
import type { RouteFilter } from '@kubewire/kube-model/gateway'
import type { Backend, Model, SimulatedRequest } from '@kubewire/nginx-gen'
import type { GatewayTrace, Protections } from '@kubewire/nginx-gen/gateway'
import { type RequestBranch, readProtections, serverChecksFor } from '@kubewire/nginx-gen/internal'
import type { AuthPolicy, AuthRequirement } from '../clients/client.ts'

/**
 * The access controls that apply to one simulated request. `requirements` is valid only for the simulated client
 * address, because an allowed address can replace authentication.
 */
export interface RequestAccessControls extends AuthPolicy {
  readonly protections: Protections
  /** The value of nginx's `ssl_verify_client`. */
  readonly certificateMode: string
}

/**
 * Extracts the access controls from the result of simulating a request in nginx. To reach every check, the simulation
 * needs a model (the controller's configuration) from `prepareModelForSimulation` and a request from
 * `withDummyPassword`.
 *
 * @param gateway - How a Gateway routed the request. Absent for an Ingress.
 */
export function extractAccessControls(
  model: Model,
  { scheme }: SimulatedRequest,
  { trace, decision, features = model.plain, target }: RequestBranch,
  gateway?: GatewayTrace,
): RequestAccessControls {
  // The path is needed for the ConfigMap setting `no-auth-locations`, which exempts paths from authentication.
  // A Gateway route has its path in the nginx variable `$location_path`.
  const path = gateway ? trace.variables['location_path'] : innermostLocationPath(trace)
  // `features` has the annotation values of the matched rule. `model.plain` has those of an Ingress without
  // annotations.
  const server = decision.server && serverChecksFor(decision.location, decision.server)
  const { summary: protections, certificateMode } = readProtections(
    { features, path: path ?? '', server, target, clientValidation: gateway?.port.clientValidation },
    model.settings,
    model.files,
  )
  const clientAuth = server?.clientAuth?.kind === 'verify' ? server.clientAuth : undefined
  const traceEvents = new Set(trace.steps.map(({ fact }) => fact))
  const requirements: AuthRequirement[] = []
  // nginx verifies a certificate only on a TLS connection, but checks the certificate's name on plain HTTP too.
  const checksCertificate = clientAuth?.matchCn !== undefined || (certificateMode === 'on' && scheme === 'https')
  if (checksCertificate && !traceEvents.has('passthrough'))
    requirements.push({ kind: 'client certificate', accepts: ['a certificate'] })
  requirements.push(...credentialRequirements(traceEvents, protections))
  return { requirements, satisfiesAny: protections.satisfiesAny, protections, certificateMode }
}

/**
 * Returns the path of the innermost nginx location, without the `^` of a regex. It can differ from that of the Ingress
 * rule: the Prefix path `/a` has the locations `/a` and `/a/`.
 */
function innermostLocationPath({ location }: RequestBranch['trace']): string | undefined {
  return location.at(-1)?.args.at(-1)?.replace(/^\^/, '')
}

/** Returns the requirements of basic and external authentication, given the events that the simulation recorded. */
function credentialRequirements(
  traceEvents: ReadonlySet<RequestBranch['trace']['steps'][number]['fact']>,
  { passwords, authUrl }: Protections,
): readonly AuthRequirement[] {
  const requirements: AuthRequirement[] = []
  // The trace records only the one access check that decided the request, so any recorded check means that all
  // configured checks apply. None is recorded if the client's address alone admits it, or if a snippet disables the
  // checks.
  const isChecked =
    traceEvents.has('needs-password') || traceEvents.has('needs-subrequest') || traceEvents.has('address-denied')
  if (traceEvents.has('needs-password') || (isChecked && passwords !== undefined))
    // `accepts` identifies the valid credentials, here by hashes of htpasswd entries. A check that no annotation
    // configures must come from a snippet, so the placeholder `a snippet` identifies its credentials.
    requirements.push({ kind: 'basic authentication', accepts: passwords ?? ['a snippet'] })
  if (traceEvents.has('needs-subrequest') || (isChecked && authUrl !== undefined))
    requirements.push({ kind: 'external authentication', accepts: [authUrl ?? 'a snippet'] })
  return requirements
}

/**
 * Returns the requirement of an ExternalAuth filter as the Gateway API specifies it, for a Gateway whose controller is
 * not simulated.
 */
export function externalAuthRequirements({ externalAuth }: RouteFilter, route: ObjectRef): readonly AuthRequirement[] {
  if (externalAuth === undefined) return []
  const { name, namespace = route.namespace, port } = externalAuth.backendRef ?? {}
  const url = `http://${name}.${namespace}.svc:${port}${externalAuth.http?.path ?? ''}`
  return [{ kind: 'external authentication', accepts: [url] }]
}

/**
 * Adds a dummy `Authorization` header, because the simulation stops at a missing password. The client's real
 * credentials are checked afterwards.
 */
export function withDummyPassword(request: SimulatedRequest): SimulatedRequest {
  return { ...request, headers: { authorization: 'Basic x', ...request.headers } }
}

/** A certificate name pattern that matches even the simulated client, which has no certificate. */
const anyCommonName = '.*'

/**
 * Returns a copy of the model in which a simulated request can reach its backend. Every backend that passes
 * `getsEndpoint` gets an endpoint, and any certificate name is accepted. Only the servers that pass `includesServer`
 * are kept, because the simulation renders every server of the model.
 */
export function prepareModelForSimulation(
  model: Model,
  includesServer: (server: Model['servers'][number]) => boolean,
  getsEndpoint: (backend: Backend) => boolean = ({ service }) => service !== undefined,
): Model {
  // The address is arbitrary. Without an endpoint, nginx would answer 503 before it runs the access checks.
  const endpoints = [{ address: '192.0.2.1', port: 80 }]
  const servers = model.servers.filter(includesServer).map((server) => {
    if (server.clientAuth?.kind !== 'verify' || server.clientAuth.matchCn === undefined) return server
    return { ...server, clientAuth: { ...server.clientAuth, matchCn: anyCommonName } }
  })
  const backends = model.backends.map((one) => (getsEndpoint(one) ? { ...one, endpoints } : one))
  return { ...model, servers, backends }
}
