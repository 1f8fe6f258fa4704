// Assembles a `Model`, the translated cluster with its servers, backends and Gateways, from the tables that the stages
// of the controller's pipeline have filled. A table with a single value stores it under the key `''`.
//
// There are three models: of nginx.conf, of the separate nginx for TCP and UDP ports (*streams*), and of the whole
// cluster. Most hosts and routes are not in nginx.conf, but in the routing table. An `extension` is the user's
// `--extension` module, whose `transform` may edit the tree of nginx.conf.

import { compareText } from '@kubewire/kube-model'
import type { GatewayModel } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import { buildModelFromParts, type TranslatedHosts } from '../../read/translate/model-parts.ts'
import type { PipelineTable } from '../graph/graph.ts'
import type { GatewayStages } from './gateway-stages.ts'
import type { IngressStages } from './ingress-stages.ts'
import type { StageContext } from './stage-parts.ts'

/** The parts of the pipeline from which a model is assembled. */
export interface ModelSources extends Pick<StageContext, 'outputs' | 'settings'> {
  readonly ingressStages: IngressStages
  readonly gatewayStages: GatewayStages
  /** The ports of the TCP and UDP ConfigMaps. */
  readonly configMapStreams: PipelineTable<Model['stream']>
  /** Whether the controller can run a separate nginx for streams. */
  readonly hasStreamNginx: boolean
}

/** Assembles the model of what nginx.conf contains. */
export function baseConfigModel(sources: ModelSources): Model {
  const { outputs, settings, ingressStages, gatewayStages } = sources
  const { configForm, extension } = settings()
  const gatewaysWithoutRoutes = gatewayStages.gatewayModel.get('')
  const gatewayModel = gatewaysWithoutRoutes && {
    ...gatewaysWithoutRoutes,
    // The ACME challenges that routes answer on the hosts of Ingresses.
    challenges: gatewayStages.acmeChallenges.values(),
  }
  // Endpoints normally reach nginx through shared memory. They belong in this model only without Lua, or for an
  // extension's `transform`.
  const hasBackends = configForm === 'without-lua' || extension?.transform !== undefined
  const hosts = ingressStages.mergeHosts('base-config')
  // Without a routing table, Gateway API routes are rendered into nginx.conf too.
  const includesRoutes = ingressStages.hostLayout.get('')?.usesRoutingTable === false
  const model = assembleModel(
    sources,
    hosts,
    includesRoutes ? withAllRoutes(sources, gatewayModel) : gatewayModel,
    hasBackends ? sortedBackends(sources) : [],
  )
  return {
    ...(usesStreamNginx(sources) ? withoutStreams(model) : withStreams(sources, model)),
    // The routing table's host names that `server_name` must list, so that no wildcard server block captures them.
    tableNames: outputs.listedServerNames.values(),
  }
}

/** Derives the model of the TCP/UDP nginx from that of nginx.conf. It has no ports if they stay in nginx.conf. */
export function streamNginxModel(sources: ModelSources, mainModel: Model): Model {
  return usesStreamNginx(sources) ? withStreams(sources, mainModel) : withoutStreams(mainModel)
}

/** Assembles the model of the whole cluster, with every host, route, backend and certificate. */
export function clusterModel(sources: ModelSources): Model {
  const { outputs, ingressStages, gatewayStages } = sources
  const hosts = ingressStages.mergeHosts('all')
  const gatewayModel = withAllRoutes(sources, gatewayStages.gatewayModel.get(''))
  const model = withStreams(sources, assembleModel(sources, hosts, gatewayModel, sortedBackends(sources)))
  const certificates = outputs.certificates.values().toSorted((a, b) => compareText(a.id, b.id))
  return { ...model, tls: { ...model.tls, certificates } }
}

function assembleModel(
  { settings, gatewayStages }: ModelSources,
  hosts: TranslatedHosts,
  gatewayModel: GatewayModel | undefined,
  backends: Model['backends'],
): Model {
  return {
    ...buildModelFromParts(settings(), hosts),
    backends,
    ...(gatewayModel && { gateway: { ...gatewayModel, passthrough: gatewayStages.passthrough.get('') ?? [] } }),
  }
}

function sortedBackends({ outputs }: ModelSources): Model['backends'] {
  return outputs.backends.values().toSorted((a, b) => compareText(a.name, b.name))
}

function withAllRoutes(
  { gatewayStages }: ModelSources,
  gatewayModel: GatewayModel | undefined,
): GatewayModel | undefined {
  if (gatewayModel === undefined) return undefined
  const routes = gatewayStages.routesWithStatus.values()
  return gatewayStages.withAttachedRoutes(gatewayModel, routes, /* sortsByPrecedence */ true)
}

/**
 * Reports whether TCP and UDP ports go to a separate nginx. If an extension transforms the configuration tree, they
 * stay in the main nginx.conf, where the extension expects them.
 */
function usesStreamNginx({ hasStreamNginx, settings }: ModelSources): boolean {
  return hasStreamNginx && settings().extension?.transform === undefined
}

/** Fills in the TCP and UDP ports: `stream` has those of the ConfigMaps, and `gateway.streams` those of Gateways. */
function withStreams({ configMapStreams, gatewayStages }: ModelSources, model: Model): Model {
  return {
    ...model,
    stream: configMapStreams.get('') ?? [],
    ...(model.gateway && { gateway: { ...model.gateway, streams: gatewayStages.streams.get('') ?? [] } }),
  }
}

function withoutStreams(model: Model): Model {
  return { ...model, stream: [], ...(model.gateway && { gateway: { ...model.gateway, streams: [] } }) }
}
