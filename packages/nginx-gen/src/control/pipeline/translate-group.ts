// Translates one *group*, a set of Ingresses that can affect each other, into nginx servers and backends. The results
// are published in the pipeline's tables (`outputs`).
//
// Most groups become entries of the routing table. A group that needs a server block or a stream block goes into the
// *base configuration* (nginx.conf) instead.

import { objectKey, type Problem } from '@kubewire/kube-model'
import { indexIngressHosts } from '../../generate/routing/hosts/ingress-hosts.ts'
import { wwwRedirectsNeedBlocks } from '../../generate/routing/hosts/plan-hosts.ts'
import { buildRoutingTable } from '../../generate/routing/routing.ts'
import { errorHandling } from '../../read/annotations/default-backend.ts'
import { serverAnnotations } from '../../read/annotations/server.ts'
import { hasRoutingTable } from '../../read/flags/form.ts'
import { featureOf } from '../../read/model/annotation.ts'
import { type Backend, defaultBackendName } from '../../read/model/backend.ts'
import type { Model } from '../../read/model/model.ts'
import { catchAllHost, type Server } from '../../read/model/server.ts'
import { finishBackend } from '../../read/translate/backends.ts'
import type { ParsedIngress } from '../../read/translate/drafts.ts'
import { buildModelFromParts, type TranslatedHosts, translateHosts } from '../../read/translate/model-parts.ts'
import { compareIngresses, ingressSortKey } from '../../read/translate/select.ts'
import { diagnoseServicePorts } from './diagnostics.ts'
import type { PipelineSettings, StageContext } from './stage-parts.ts'

/** A translated group: its Ingresses, servers and `from-to-www-redirect` redirects. */
export interface TranslatedGroup extends TranslatedHosts {
  /** The servers whose own settings require a server block. */
  readonly serversNeedingBlocks: readonly Server[]
  /**
   * The group's routing table entries and the named locations that they use. `undefined` if the group itself needs the
   * base configuration, whatever the other groups need.
   */
  readonly routingTable: ReturnType<typeof buildRoutingTable> | undefined
}

/**
 * A placeholder for the default backend. The real one is computed separately, so that a change to it does not recompute
 * every group.
 */
const placeholderBackend: Backend = {
  name: defaultBackendName,
  service: undefined,
  port: '',
  endpoints: [],
  alternatives: [],
  balancing: { kind: 'round-robin' },
  affinity: undefined,
  canary: undefined,
}

/**
 * Translates one group, publishes its backends, certificates and regexes, and decides whether it needs the base
 * configuration.
 *
 * @param hasCatchAll - whether a member has a rule without a host
 */
export function translateGroup(
  members: readonly ParsedIngress[],
  hasCatchAll: boolean,
  { outputs, settings }: StageContext,
): TranslatedGroup {
  const pipelineSettings = settings()
  // Only the `default-backend` annotation and SSL passthrough need endpoints during translation. Other groups do not
  // read them, so an endpoint change recomputes only the backend.
  const needsEndpoints = members.some(
    ({ features }) =>
      featureOf(features, errorHandling).service !== undefined || featureOf(features, serverAnnotations).passthrough,
  )
  const problems: Problem[] = []
  const endpointSlicesOf = needsEndpoints ? pipelineSettings.slicesOf : () => []
  const hosts = translateHosts(
    members.toSorted(byAge),
    pipelineSettings,
    { defaultBackend: placeholderBackend, endpointSlicesOf },
    problems,
  )
  const { backends, ingresses, redirects } = hosts
  // Every translation yields a catch-all server. Keep it only in the group that has an Ingress without a host.
  const servers = hosts.servers.filter(({ server }) => hasCatchAll || server.host !== catchAllHost)
  const model = buildModelFromParts(pipelineSettings, { ingresses, servers, redirects })
  outputs.putProblems(problems)
  for (const member of ingresses) outputs.putDiagnostics(diagnoseServicePorts(member, pipelineSettings.context))
  outputs.putCertificatesAndFiles(model)
  putBackendDefinitions(backends, needsEndpoints, outputs)
  putHosts(model, outputs)
  return { ingresses, servers, redirects, ...planPlacement(model, hosts, hasCatchAll, pipelineSettings) }
}

/** Returns the built-in catch-all server, which is all that translating no Ingresses yields. */
export function builtInHosts(settings: PipelineSettings): TranslatedHosts {
  return translateHosts(
    [],
    settings,
    { defaultBackend: placeholderBackend, endpointSlicesOf: () => [] },
    /* problems */ [],
  )
}

export function byAge(a: ParsedIngress, b: ParsedIngress): number {
  return compareIngresses(a.ingress, b.ingress)
}

/**
 * Finds the servers that need a server block, and builds the routing table entries unless the group needs nginx.conf.
 */
function planPlacement(
  model: Model,
  { redirects }: TranslatedHosts,
  hasCatchAll: boolean,
  pipelineSettings: PipelineSettings,
): Pick<TranslatedGroup, 'serversNeedingBlocks' | 'routingTable'> {
  if (!hasRoutingTable(pipelineSettings.configForm)) return { serversNeedingBlocks: [], routingTable: undefined }
  const routing = pipelineSettings.buildRouting(model)
  // `whyServerBlock` says why a server cannot be served from the routing table.
  const serversNeedingBlocks = model.servers.filter(
    (server) => routing.inspectServer(server).whyServerBlock !== undefined,
  )
  const needsServerBlock =
    hasCatchAll || serversNeedingBlocks.length > 0 || (wwwRedirectsNeedBlocks(model) && redirects.length > 0)
  const needsStreamBlock = model.streamSnippets.length > 0 || model.servers.some(({ passthrough }) => passthrough)
  const isInBaseConfig = needsServerBlock || needsStreamBlock
  const routingTable = isInBaseConfig ? undefined : buildRoutingTable(model.servers, model.wwwRedirects, routing)
  return { serversNeedingBlocks, routingTable }
}

function putBackendDefinitions(
  backends: ReturnType<typeof translateHosts>['backends'],
  hasResolvedEndpoints: boolean,
  outputs: StageContext['outputs'],
): void {
  for (const [name, draft] of backends) {
    // `origin` describes the Ingress that sets the backend's load balancing: its age, and whether it names the backend
    // in `spec.defaultBackend`.
    const origin = draft.settingsOrigin && {
      isFromDefaultBackend: draft.settingsOrigin.isFromDefaultBackend,
      ...ingressSortKey(draft.settingsOrigin.ingress),
    }
    if (name !== defaultBackendName)
      outputs.backendDefinitions.put(name, {
        backend: finishBackend(draft),
        origin,
        hasResolvedEndpoints,
      })
  }
}

/** Publishes a group's servers, the Ingress that serves each host, and the path regexes that nginx must compile. */
function putHosts(model: Model, outputs: StageContext['outputs']): void {
  for (const server of model.servers) outputs.servers.put(server.host.toLowerCase(), server)
  for (const [host, owner] of indexIngressHosts(model)) outputs.ingressByHost.put(host, owner)
  for (const { route, field } of model.servers.flatMap(({ locations }) => locations))
    if (route.match === 'regex' && route.ingress !== undefined)
      outputs.regexUses.put(`^${route.path}`, {
        ingress: { key: objectKey(route.ingress.namespace, route.ingress.name), field },
      })
}
