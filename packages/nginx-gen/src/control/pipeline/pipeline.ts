// The ingress pipeline turns the cluster's objects into what nginx should run, and recomputes only what a change
// affects. The result has three parts:
//
// - data for shared memory: routes, endpoints and certificates, which need no reload;
// - *settings classes*: named locations, each shared by all paths with equal settings;
// - the *base configuration*: the rest of nginx.conf.
//
// A *stage* is one step of the computation, and a *cell* is its result for one key, such as one Ingress. A stage with a
// single cell uses the key `''`. Cells write their output to *tables*, whose values are *committed* once nginx has
// received them. See ../graph/graph.ts, and ../graph/stage-order.ts for the list of stages.
//
// The controller calls `markChanged` for each changed object, which marks the cells that read it as dirty. It later
// calls `update` to recompute them. At startup, and when the settings in the main ConfigMap change, every cell is
// marked.
//
// An Ingress or setting that nginx rejects is *quarantined* until it or its inputs change. Where possible, it is
// replaced by its *last good* version, the last one that nginx accepted.

import {
  deepEqual,
  type Ingress,
  keyOf,
  type ObjectKey,
  objectKey,
  type Problem,
  type WithProblems,
} from '@kubewire/kube-model'
import { type GatewaySnapshot, gatewayKinds } from '@kubewire/kube-model/gateway'
import { routeKinds } from '@kubewire/kube-model/internal/gateway'
import { defaultConfigPaths } from '../../generate/nginx-conf/paths.ts'
import type { StreamNginxOptions } from '../../generate/nginx-conf/stream-nginx.ts'
import { createRoutingContext, type RoutingContext } from '../../generate/routing/routing.ts'
import type { NginxState } from '../../generate/shared-memory/changes.ts'
import { computeDictionarySizes, type DictionarySizes } from '../../generate/shared-memory/dictionary-sizes.ts'
import { type HostClaimant, listHostClaims } from '../../read/claims/claims.ts'
import { readRecordedOwners } from '../../read/claims/owner-record.ts'
import { whyHostClaimsRejected } from '../../read/claims/ownership.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import { chooseConfigForm } from '../../read/flags/form.ts'
import { defaultExtendedOptions, optionsOfExtension } from '../../read/model/extended-options.ts'
import { ExtensionRenderError, usesExtension } from '../../read/model/extension-error.ts'
import type { Model } from '../../read/model/model.ts'
import { cipherSettingsOf } from '../../read/translate/certificate-store.ts'
import { translateBase } from '../../read/translate/model-parts.ts'
import { createIngressFilter } from '../../read/translate/select.ts'
import { Graph, type PipelineStage, type PipelineTable } from '../graph/graph.ts'
import {
  type ClusterView,
  createTrackedInputs,
  getObjectByKey,
  inputName,
  type PipelineChange,
} from '../graph/inputs.ts'
import { collectionOf } from '../quarantine/collection-of.ts'
import { renewalErrorOf, withLastGoodKeyPairs } from '../quarantine/last-good-pairs.ts'
import { Quarantine, type QuarantinedIngress, type QuarantineEntry } from '../quarantine/quarantine.ts'
import {
  mainConfigMap,
  type SettingTexts,
  withLastGoodSettings,
  withoutLeftOut,
} from '../quarantine/rejected-settings.ts'
import { defaultCertificateFile, type NamedExtension, type StateRendererOptions } from '../quarantine/state-options.ts'
import type { SessionRules } from '../sessions/session-rules.ts'
import { addBaseConfigStages, type BaseConfigStages, type WantedBaseConfig } from './base-config-stages.ts'
import { addGatewayStages, type GatewayStages } from './gateway-stages.ts'
import { addIngressStages, type IngressStages } from './ingress-stages.ts'
import { PipelineOutputs } from './outputs.ts'
import { buildQuarantineEntry } from './quarantine-entry.ts'
import { createSessionRules } from './session-rules.ts'
import type { PipelineSettings } from './stage-parts.ts'
import type { WantedStreamConfig } from './stream-stage.ts'
import { addVersionStages, type VersionStages } from './version-stages.ts'

/** The controller's options and file paths. */
export interface PipelineOptions extends Omit<StateRendererOptions, 'resolve'> {
  /** The options of the separate TCP/UDP nginx. Without them, streams are part of the main nginx.conf. */
  readonly streamNginx?: StreamNginxOptions | undefined
}

/** Computes nginx's configuration and data incrementally from a live view of the cluster. */
export class Pipeline {
  readonly outputs: PipelineOutputs
  /** The objects and settings that nginx has rejected, and the last good versions that replace them. */
  readonly quarantine: Quarantine
  readonly gateway: GatewayStages
  readonly view: ClusterView
  /** The file paths, and in `options.options` the controller's flags. */
  options: PipelineOptions
  /** The user's `--extension` module, which may add annotations (`families`) or edit nginx.conf (`transform`). */
  extension: NamedExtension | undefined
  /** The configuration that the TCP/UDP nginx has confirmed. The controller sets it. */
  acceptedStreams: WantedStreamConfig | undefined
  readonly #graph = new Graph()
  readonly #settingStage: PipelineStage
  /** The stages that choose which version of each Ingress is translated. */
  readonly #versionStages: VersionStages
  readonly #ingressStages: IngressStages
  readonly #baseConfigStages: BaseConfigStages
  #settings: PipelineSettings | undefined
  /**
   * The values that `#settings` was computed from. As long as they stay equal, `#settings` is kept and no cell is
   * marked.
   */
  #settingsInputs: unknown
  /** The sizes to which nginx's shared dictionaries (`lua_shared_dict`) have grown. */
  #sharedDicts: DictionarySizes = {}
  /** The cached result of `model`. */
  #model: Model | undefined
  /** The cached result of `sessionRules`, which decides whether open connections, such as WebSockets, may stay open. */
  #sessionRules: SessionRules | undefined
  /** Whether anything other than endpoints and DNS results has changed since the last `update`. */
  #hasNewObjects = false

  constructor(view: ClusterView, options: PipelineOptions) {
    const graph = this.#graph
    this.view = view
    this.options = options
    this.outputs = new PipelineOutputs(graph)
    // When a quarantine entry changes, recompute the Ingress or the settings that it is about.
    this.quarantine = new Quarantine(graph, ({ kind, key }) =>
      kind === 'ingress' ? this.#versionStages.ingressStage.dirtyKeys.add(key) : this.#settingStage.dirtyKeys.add(''),
    )
    const parts = { graph, view, outputs: this.outputs, quarantine: this.quarantine, settings: () => this.settings }
    this.#settingStage = graph.stage('settings', () => this.#readSettings())
    this.#versionStages = addVersionStages(parts)
    this.#ingressStages = addIngressStages(parts)
    this.gateway = addGatewayStages(parts, this.#ingressStages.hostLayout)
    const stages = { ingress: this.#ingressStages, gateway: this.gateway }
    this.#baseConfigStages = addBaseConfigStages(parts, stages, { ...options, sharedDicts: () => this.#sharedDicts })
    this.configure()
  }

  /**
   * What all stages share: the parsed flags and main ConfigMap, and the view of the cluster. Like `baseConfig`, it
   * exists only after the first `update`.
   */
  get settings(): PipelineSettings {
    return this.#settings as PipelineSettings
  }

  get baseConfig(): WantedBaseConfig {
    return this.#baseConfigStages.baseConfigs.get('') as WantedBaseConfig
  }

  /** The configuration that the TCP/UDP nginx should run. */
  get streams(): WantedStreamConfig | undefined {
    return this.#baseConfigStages.wantedStreams.get('')
  }

  /** Marks the cells that a change affects. Returns false if there are none, so that no `update` is needed. */
  markChanged(change: PipelineChange): boolean {
    const { kind, key } = change
    // `names` means that the addresses of a DNS name have changed.
    if (kind !== 'endpointSlices' && kind !== 'names') {
      this.#hasNewObjects = true
      // Discard the cached session rules here rather than in `update`. They also depend on Services that no cell reads,
      // and no `update` follows a change to such a Service.
      this.#sessionRules = undefined
    }
    // `kinds` means that a new kind of object is being watched.
    if (kind === 'kinds') this.configure()
    const routeKind = routeKinds.find((one) => gatewayKinds[one] === kind)
    if (kind === 'ingresses') this.#versionStages.ingressStage.dirtyKeys.add(key)
    if (routeKind !== undefined) this.gateway.routeStage.dirtyKeys.add(`${routeKind} ${key}`)
    // A cell depends either on a single object or on all objects of a kind.
    const isObjectRead = this.#graph.invalidate(inputName(change))
    const isKindRead = this.#graph.invalidate(kind)
    const hasOwnCell = kind === 'ingresses' || routeKind !== undefined
    return isObjectRead || isKindRead || hasOwnCell || kind === 'kinds'
  }

  /**
   * Changes controller options or the extension. Without a second argument, the extension stays. The next `update` then
   * recomputes every cell.
   */
  configure(options: Partial<ControllerOptions> = {}, { extension }: Pick<Pipeline, 'extension'> = this): void {
    this.options = { ...this.options, options: { ...this.options.options, ...options } }
    this.extension = extension
    this.#settingsInputs = undefined
    this.#settingStage.dirtyKeys.add('')
  }

  /**
   * Recomputes the marked cells. An Ingress for whose annotations the extension throws is quarantined, and passed to
   * `onQuarantined`. Any other exception of the extension is thrown.
   */
  update(onQuarantined?: (entry: QuarantineEntry) => void): void {
    this.#model = undefined
    // The session rules depend on these tables. The quarantine can change them without a call to `markChanged`, so
    // compare their versions before and after the run.
    const tables = [
      this.outputs.ingressesToTranslate,
      this.gateway.routesWithStatus,
      this.gateway.gatewayModel,
      this.#baseConfigStages.baseConfigs,
    ]
    const versions = tables.map(({ version }) => version)
    this.#runGraph(onQuarantined)
    const hasTableChanged = tables.some(({ version }, index) => version !== versions[index])
    if (this.#hasNewObjects || hasTableChanged) this.#sessionRules = undefined
    this.#hasNewObjects = false
    // If the data has outgrown nginx's shared dictionaries, render nginx.conf again with larger ones.
    const sizes = computeDictionarySizes(
      (kind) => this.outputs.sharedDictBytes[kind],
      this.settings.baseModel.settings,
      this.#sharedDicts,
    )
    if (!deepEqual(sizes, this.#sharedDicts)) {
      this.#sharedDicts = sizes
      this.#baseConfigStages.baseConfigStage.dirtyKeys.add('')
      this.#graph.run()
    }
    this.quarantine.forgetUnused()
  }

  /** Each repetition rules out a version of an Ingress, so the loop ends. */
  #runGraph(onQuarantined?: (entry: QuarantineEntry) => void): void {
    const { quarantine } = this
    for (;;) {
      try {
        this.#graph.run()
        break
      } catch (error) {
        const entry = error instanceof ExtensionRenderError ? this.#buildExtensionEntry(error) : undefined
        if (entry === undefined) {
          quarantine.addedInUpdate.clear()
          throw error
        }
        quarantine.add(entry)
        quarantine.addedInUpdate.add(entry)
        onQuarantined?.(entry)
      }
    }
    quarantine.addedInUpdate.clear()
  }

  #buildExtensionEntry({ ingress, message, renderAgain }: ExtensionRenderError): QuarantineEntry | undefined {
    const key = objectKey(ingress.namespace, ingress.name)
    const version = this.outputs.ingressesToTranslate.get(key)?.parsed.ingress
    if (version === undefined || !usesExtension(version, this.settings.context.options)) return undefined
    return this.createQuarantineEntryBuilder()(key, message, { extension: this.extension, renderAgain })[0]
  }

  /**
   * Returns why `--host-ownership` rejects an object in the admission webhook, or `undefined` if it may use its host
   * names.
   */
  whyNotAdmitted(claimant: HostClaimant): string | undefined {
    return whyHostClaimsRejected(
      claimant,
      this.#versionStages.claimants(),
      readRecordedOwners(this.view.snapshot(), this.options.options),
    )
  }

  /**
   * Returns a function that builds the quarantine entry for an Ingress that nginx has rejected. The function uses the
   * versions that are translated at the time of this call, even if the pipeline is updated later.
   */
  createQuarantineEntryBuilder(): (
    key: string,
    reason: string,
    thrown?: QuarantinedIngress['rejectedVersions'][number]['thrown'],
  ) => readonly QuarantineEntry[] {
    const chosenIngresses = new Map(this.outputs.ingressesToTranslate.entries())
    const { quarantine } = this
    return (key, reason, thrown) =>
      buildQuarantineEntry(
        key,
        { reason, thrown },
        {
          chosenIngresses,
          quarantine,
          settings: this.settings,
          groups: this.#ingressStages.groups,
        },
      )
  }

  /** Reports whether any cell depends on an object. */
  dependsOn(object: PipelineChange): boolean {
    return this.#graph.hasReaders(inputName(object))
  }

  /**
   * Returns the model of the whole cluster. Assembling it takes time in proportion to the cluster's size, so do not
   * call this for every change.
   */
  model(): Model {
    this.#model ??= this.#baseConfigStages.model()
    return this.#model
  }

  /**
   * Returns the rules against which open sessions are re-authorized. Call it only after the first `update`. The same
   * object is returned as long as only endpoints change.
   */
  sessionRules(): SessionRules {
    const { model } = this.baseConfig
    const stages = { ingress: this.#ingressStages, gateway: this.gateway }
    this.#sessionRules ??= createSessionRules(this, stages, {
      baseModel: model,
      streamModel: this.streams?.model ?? model,
    })
    return this.#sessionRules
  }

  /**
   * Returns a snapshot for the admission webhook. After the first `update`, it has no endpoints, and only the Ingresses
   * that could conflict with this one: those grouped with its hosts, and those changed since the last `update`.
   */
  admissionSnapshot(ingress: Ingress): GatewaySnapshot {
    const snapshot = this.view.snapshot()
    if (this.#settings === undefined) return snapshot
    const names = listHostClaims(ingress, this.options.options.annotationsPrefix).map(({ name }) => name)
    const onHosts = this.#ingressStages.groups.membersOfHostGroups(names)
    const ingresses = [...onHosts, ...this.#versionStages.ingressStage.dirtyKeys].flatMap(
      (key) => getObjectByKey(snapshot.ingresses, key) ?? [],
    )
    return { ...snapshot, ingresses: collectionOf(ingresses), endpointSlices: collectionOf([]) }
  }

  hasNewBaseConfig(): boolean {
    return this.baseConfig.id !== this.#baseConfigStages.baseConfigs.committed('')?.id
  }

  /** Returns the tables whose committed values `acceptedState` reads. */
  statusTables(): readonly PipelineTable<unknown>[] {
    return [
      this.#baseConfigStages.baseConfigs,
      this.gateway.gatewayModel,
      this.gateway.routesWithStatus,
      this.gateway.backendTlsPolicies,
    ] as PipelineTable<unknown>[]
  }

  /**
   * Returns the state that nginx has accepted, from which Gateway and route statuses are written; `undefined` until
   * there is one. `routeKeys` selects the routes (default: all).
   */
  acceptedState(routeKeys?: Iterable<string>): Pick<NginxState, 'model' | 'classes' | 'routed'> | undefined {
    const { gatewayModel, routesWithStatus, withAttachedRoutes } = this.gateway
    const baseConfig = this.#baseConfigStages.baseConfigs.committed('')
    const gateway = gatewayModel.committed('')
    if (baseConfig === undefined || gateway === undefined) return undefined
    const hasStreamNginx = this.options.streamNginx !== undefined
    const streamModel = this.acceptedStreams?.model
    if (hasStreamNginx && streamModel === undefined) return undefined
    const keys = routeKeys ?? routesWithStatus.entries().map(([key]) => key)
    const acceptedRoutes = [...keys].flatMap((key) => routesWithStatus.committed(key) ?? [])
    const { model, classes, routingTableHosts } = baseConfig
    // Merge the TCP and UDP ports of the HTTP nginx and of the TCP/UDP nginx. `stream` has the ports of the TCP and UDP
    // ConfigMaps, and `streams` those of Gateways.
    const stream = [...model.stream, ...(streamModel?.stream ?? [])]
    const streams = [...(model.gateway?.streams ?? []), ...(streamModel?.gateway?.streams ?? [])]
    const passthrough = model.gateway?.passthrough ?? []
    // A status only counts the routes of a listener, so they need no sorting.
    const withRoutes = withAttachedRoutes(gateway, acceptedRoutes, /* sortsByPrecedence */ false)
    return {
      model: { ...model, stream, gateway: { ...withRoutes, streams, passthrough } },
      classes,
      routed: routingTableHosts,
    }
  }

  // The `settings` stage: reads the options, the main ConfigMap and IngressClasses, and marks every other cell if they
  // have changed.
  #readSettings(): void {
    const { quarantine, extension } = this
    const options = { ...defaultExtendedOptions, ...this.options.options, ...optionsOfExtension(extension) }
    // A view of the cluster that records each read as a dependency of the running cell.
    const recorded = createTrackedInputs(this.view, this.#graph)
    const report = (problem: Problem): void => this.outputs.putProblems([problem])
    const configMapKey = options.configMap as ObjectKey | undefined
    const { value: settingTexts, problems } = this.#usableSettings(recorded.snapshot, configMapKey)
    const cipherLists = cipherSettingsOf(settingTexts ?? {})
    // A Secret whose certificate and key have become unusable is replaced with its last good pair.
    const secrets = withLastGoodKeyPairs(
      recorded.snapshot.secrets,
      quarantine.lastGood.tlsSecrets,
      options,
      report,
      cipherLists,
    )
    const inputs = { ...recorded, snapshot: { ...recorded.snapshot, secrets } }
    const base = translateBase(inputs.snapshot, options, settingTexts)
    const { baseModel } = base
    const ingressClasses = [...inputs.snapshot.ingressClasses].map((ingressClass) => [
      keyOf(ingressClass),
      (ingressClass as { spec?: unknown }).spec,
    ])
    this.outputs.putProblems([...problems, ...base.settingProblems, ...base.referenceProblems])
    const settingsInputs = [settingTexts, baseModel.global, baseModel.tls, ingressClasses]
    if (deepEqual(settingsInputs, this.#settingsInputs)) return
    const { filesDir } = this.options
    // Only the file's name is needed here, so the fallback certificate's content is left empty.
    const defaultCertificate = `${filesDir}/${defaultCertificateFile(baseModel, '').name}`
    const paths = { ...defaultConfigPaths, ...this.options.paths, filesDir, defaultCertificate }
    // The last result of `buildRouting`, whose caches the next call reuses.
    let routing: RoutingContext | undefined
    this.#settingsInputs = settingsInputs
    this.#settings = {
      ...base,
      ...inputs,
      context: {
        ...base.context,
        lookUpNginxError: (content) => quarantine.contentRejectionReason(content, settingTexts),
        renewalErrorOf: (secret) => renewalErrorOf(secret, recorded.snapshot.secrets, options, cipherLists),
      },
      configMapData: settingTexts,
      extension,
      isSelected: createIngressFilter(inputs.snapshot, options),
      // `configForm` decides whether hosts get server blocks or are looked up in the routing table in shared memory. An
      // extension that edits nginx.conf expects a server block for each host, which `'static'` selects.
      configForm: chooseConfigForm(options, extension?.transform === undefined ? this.options.routes : 'static'),
      buildRouting: (groupModel) => {
        routing = createRoutingContext(groupModel, paths, routing)
        return routing
      },
    }
    this.#markEverything()
  }

  /**
   * Returns the data of the main ConfigMap without the values that nginx has rejected. An access restriction that is
   * rejected or does not parse gets its last good value. A changed ConfigMap first releases the rejected values.
   */
  #usableSettings(snapshot: GatewaySnapshot, configMapKey: ObjectKey | undefined): WithProblems<SettingTexts> {
    const { quarantine } = this
    quarantine.releaseIfSettingsChanged(mainConfigMap(snapshot, configMapKey)?.data)
    const rejected = new Map(quarantine.list('setting').map(({ key, value }) => [key, value]))
    const lastGood = quarantine.lastGood.settings
    const withoutRejected = withoutLeftOut(snapshot, configMapKey, rejected, lastGood)
    const { value: usable, problems } = withLastGoodSettings(withoutRejected, configMapKey, lastGood)
    return { value: mainConfigMap(usable, configMapKey)?.data ?? {}, problems }
  }

  #markEverything(): void {
    const snapshot = this.view.snapshot()
    this.#graph.invalidateAll()
    const clusterWideStages = [
      this.#versionStages.ownershipStage,
      this.#ingressStages.layoutStage,
      ...this.gateway.clusterWideStages,
      ...this.#baseConfigStages.clusterWideStages,
    ]
    for (const { dirtyKeys } of clusterWideStages) dirtyKeys.add('')
    for (const ingress of snapshot.ingresses) this.markChanged({ kind: 'ingresses', key: keyOf(ingress) })
    for (const kind of routeKinds)
      for (const route of snapshot[gatewayKinds[kind]] ?? [])
        this.markChanged({ kind: gatewayKinds[kind], key: keyOf(route) })
  }
}
