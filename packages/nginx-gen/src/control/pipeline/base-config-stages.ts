// The last stages of the controller's pipeline. A stage is a computation that reruns when a table entry that it read
// changes (see ../graph/graph.ts). A table with a single value stores it under the key ''.
//
// These stages render the *base configuration*: nginx.conf without its settings classes. A change to the base
// configuration needs a reload.
//
// Most hosts and routes are not in nginx.conf. They are in the routing table. The setting `configForm` says what is
// moved from nginx.conf into Lua: nothing (`without-lua`), endpoints and certificates, or also the routing table. A
// `Model` is the translated cluster that is rendered: its servers, backends and Gateways. An `extension` is the user's
// `--extension` module, whose `transform` may edit the tree of nginx.conf.

import { applyTransform } from '../../generate/nginx-conf/apply-transform.ts'
import { recordsPassthroughSessions } from '../../generate/nginx-conf/passthrough-sessions.ts'
import { type ConfigPaths, defaultConfigPaths } from '../../generate/nginx-conf/paths.ts'
import { createRenderer } from '../../generate/nginx-conf/render.ts'
import { njsScriptFileName, type StreamNginxOptions } from '../../generate/nginx-conf/stream-nginx.ts'
import { headlessPassthroughBackends } from '../../generate/nginx-conf/stream-script.ts'
import { renderBaseConfig, renderCompleteConfig } from '../../generate/routing/base-config.ts'
import type { SettingsClass } from '../../generate/routing/classes/settings-class.ts'
import { createRoutingContext } from '../../generate/routing/routing.ts'
import type { DictionarySizes } from '../../generate/shared-memory/dictionary-sizes.ts'
import type { ConfigTree } from '../../language/syntax/node.ts'
import { printConfig } from '../../language/syntax/print.ts'
import { hasRoutingTable } from '../../read/flags/form.ts'
import type { Model } from '../../read/model/model.ts'
import type { PipelineStage, PipelineTable } from '../graph/graph.ts'
import { defaultCertificateFile, type StateRendererOptions } from '../quarantine/state-options.ts'
import { baseConfigModel, clusterModel, type ModelSources, streamNginxModel } from './assemble-model.ts'
import { addBackendStages } from './backend-stages.ts'
import type { GatewayStages } from './gateway-stages.ts'
import type { IngressStages } from './ingress-stages.ts'
import type { StageContext } from './stage-parts.ts'
import { addStreamStage, type WantedStreamConfig } from './stream-stage.ts'

/** The base configuration that nginx should run, and the model that it was rendered from. */
export interface WantedBaseConfig {
  /** Identifies the base configuration: its hash, or the whole text of nginx.conf if it uses no settings class. */
  readonly id: string
  /** Prints the complete nginx.conf, with these settings classes added. */
  readonly printWithClasses: (classes: readonly SettingsClass[]) => string
  /** The model, reduced to the hosts that nginx.conf depends on. */
  readonly model: Model
  /** The hosts of `model` that Lua serves from the routing table in shared memory, rather than by a server block. */
  readonly routingTableHosts: ReadonlySet<string>
  /** The names of the settings classes that the hosts in `routingTableHosts` use. */
  readonly classes: readonly string[]
}

/** The stages and tables that `Pipeline` uses. */
export interface BaseConfigStages {
  /** The stages that run once for the whole cluster, not once per object. */
  readonly clusterWideStages: readonly PipelineStage[]
  readonly baseConfigStage: PipelineStage
  readonly baseConfigs: PipelineTable<WantedBaseConfig>
  readonly wantedStreams: PipelineTable<WantedStreamConfig>
  /** Assembles the model of the whole cluster. */
  model(): Model
}

type BaseConfigOptions = Pick<StateRendererOptions, 'paths' | 'filesDir' | 'fallbackCertificate'> & {
  readonly sharedDicts: () => DictionarySizes
  readonly streamNginx?: StreamNginxOptions | undefined
}

/** Adds the stages that compute the backends, render nginx.conf, and configure the separate nginx for TCP and UDP. */
export function addBaseConfigStages(
  parts: StageContext,
  {
    ingress: ingressStages,
    gateway: gatewayStages,
  }: { readonly ingress: IngressStages; readonly gateway: GatewayStages },
  options: BaseConfigOptions,
): BaseConfigStages {
  const { graph, outputs, settings } = parts
  const { flagServicesStage, configMapStreams } = addBackendStages(parts)
  const baseConfigs = graph.table<WantedBaseConfig>({ hasJournal: true })
  const staticRenderer = createRenderer()
  const hasStreamNginx = options.streamNginx !== undefined
  const sources: ModelSources = { outputs, settings, ingressStages, gatewayStages, configMapStreams, hasStreamNginx }

  const baseConfigStage = graph.stage('base-config', () => {
    const model = baseConfigModel(sources)
    const certificate = defaultCertificateFile(model, options.fallbackCertificate)
    const { filesDir } = options
    const controllerPaths = {
      filesDir,
      sharedDicts: options.sharedDicts(),
      defaultCertificate: `${filesDir}/${certificate.name}`,
    }
    const scriptPaths = putStreamScript(parts, options, model)
    const paths = { ...defaultConfigPaths, ...options.paths, ...controllerPaths, ...scriptPaths }
    outputs.putCertificatesAndFiles(model)
    outputs.files.put(certificate.name, certificate)
    baseConfigs.put('', renderAndPutRoutes(parts, staticRenderer, model, paths))
  })
  const streamModel = (): Model => streamNginxModel(sources, (baseConfigs.get('') as WantedBaseConfig).model)
  // Besides its latest value, a table keeps a committed one: here, the configuration that nginx has loaded.
  const runningModel = (): Model | undefined => baseConfigs.committed('')?.model
  const streamStage = addStreamStage(parts, streamModel, runningModel, options)
  return {
    clusterWideStages: [flagServicesStage, baseConfigStage, streamStage.stage],
    wantedStreams: streamStage.wanted,
    baseConfigStage,
    baseConfigs,
    model: () => clusterModel(sources),
  }
}

// TLS passthrough needs an njs (nginx JavaScript) script to reach headless Services and to record its connections.
// If the model does either, this adds the script to the output files and returns its paths for nginx.conf.
function putStreamScript(
  { outputs }: StageContext,
  options: BaseConfigOptions,
  model: Model,
): Pick<ConfigPaths, 'streamScript'> {
  const { script, directory } = options.streamNginx ?? {}
  if (script === undefined) return {}
  const needsScript = headlessPassthroughBackends(model).length > 0 || recordsPassthroughSessions(model)
  if (!needsScript) return {}
  const name = njsScriptFileName(script)
  outputs.files.put(name, { name, content: script, isSecret: false })
  return { streamScript: { file: `${options.filesDir}/${name}`, tables: `${directory}/tables` } }
}

// Renders nginx.conf, and publishes the routing table entries of the hosts in `model`.
// `staticRenderer` is used if there is no routing table.
function renderAndPutRoutes(
  { outputs, settings }: StageContext,
  staticRenderer: ReturnType<typeof createRenderer>,
  model: Model,
  paths: ConfigPaths,
): WantedBaseConfig {
  const { configForm, extension, baseModel: settingsModel } = settings()
  const baseConfig = hasRoutingTable(configForm)
    ? renderBaseConfig(createRoutingContext(model, paths, settings().buildRouting(settingsModel)))
    : undefined
  const usesSettingsClasses = baseConfig !== undefined && baseConfig.usedSettingsClasses.size > 0
  if (!usesSettingsClasses) {
    // Nothing is added later, so nginx.conf is complete, and its text serves as its ID.
    const tree: ConfigTree = baseConfig?.renderWithClasses([]) ?? staticRenderer.render(model, paths)
    const text = printConfig(applyTransform(extension, tree, model))
    return { id: text, printWithClasses: () => text, model, routingTableHosts: new Set(), classes: [] }
  }
  outputs.putRoutingEntries(baseConfig.routingTable, baseConfig.usedSettingsClasses.values())
  return {
    id: baseConfig.hash,
    printWithClasses: (classes) => printConfig(renderCompleteConfig(baseConfig, classes)),
    model,
    routingTableHosts: new Set(baseConfig.hostPlans.flatMap(({ kind, host }) => (kind === 'routed' ? host : []))),
    classes: [...baseConfig.usedSettingsClasses.keys()],
  }
}
