// The ingress pipeline: it turns the cluster's objects into what nginx should run, and recomputes only what a change
// affects. A *stage* is one step of that computation, and a *cell* is its result for one key, such as one Ingress.
// Cells write their output to *tables*. See ../graph/graph.ts, and ../graph/stage-order.ts for the list of stages.
//
// The daemon calls `note` for each changed object, which marks the cells that read it. The synchronizer
// (../sync/synchronizer.ts) calls `update` to recompute them. A start or a change of the main ConfigMap marks every
// cell. The result has three parts:
//
// - data for shared memory: routes, endpoints and certificates, which need no reload;
// - *settings classes*: named locations, each shared by all paths with equal settings;
// - the *base configuration* (`frame`): the rest of nginx.conf.

import { deepEqual, type Ingress, keyOf, type Problem } from '@kubewire/kube-model'
import { type GatewaySnapshot, gatewayKinds } from '@kubewire/kube-model/gateway'
import { routeKinds } from '@kubewire/kube-model/internal/gateway'
import { defaultConfigPaths } from '../../generate/nginx-conf/paths.ts'
import type { StreamNginxOptions } from '../../generate/nginx-conf/stream-nginx.ts'
import { type Routing, routingOf } from '../../generate/routing/routing.ts'
import type { NginxState } from '../../generate/shared-memory/changes.ts'
import { type DictionarySizes, grownDictionaries } from '../../generate/shared-memory/dictionary-sizes.ts'
import { type Claimant, claimsOf } from '../../read/claims/claims.ts'
import { recordedOwners } from '../../read/claims/owner-record.ts'
import { whyNotAdmitted } from '../../read/claims/ownership.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import { chooseForm } from '../../read/flags/form.ts'
import { defaultExtendedOptions } from '../../read/model/extended-options.ts'
import type { Model } from '../../read/model/model.ts'
import { denialOf } from '../../read/translate/denial.ts'
import { translateBase } from '../../read/translate/model-parts.ts'
import { createSelector } from '../../read/translate/select.ts'
import { gainsProtection } from '../access/host-changes.ts'
import { Graph, type PipelineStage, type PipelineTable } from '../graph/graph.ts'
import { type ClusterView, inputName, objectOf, type PipelineChange, recordedInputs } from '../graph/inputs.ts'
import { collectionOf } from '../quarantine/collection-of.ts'
import { renewalErrorOf, withLastGoodPairs } from '../quarantine/last-good-pairs.ts'
import { Quarantine, type Quarantined } from '../quarantine/quarantine.ts'
import { mainConfigMap, withLastGoodSettings, withoutLeftOut } from '../quarantine/rejected-settings.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import { defaultCertificateFile, type NamedExtension, type StateRendererOptions } from '../quarantine/state-options.ts'
import type { SessionRules } from '../sessions/session-rules.ts'
import { addBaseConfigStages, type BaseConfigStages, type WantedBaseConfig } from './base-config-stages.ts'
import { addGatewayStages, type GatewayStages } from './gateway-stages.ts'
import { addIngressStages, type IngressStages } from './ingress-stages.ts'
import { Outputs } from './outputs.ts'
import { createSessionRules } from './session-rules.ts'
import type { PipelineSettings } from './stage-parts.ts'
import type { WantedStreams } from './stream-stage.ts'
import { addVersionStages, type VersionStages } from './version-stages.ts'

/** The controller's options and file paths. */
export interface PipelineOptions extends Omit<StateRendererOptions, 'resolve'> {
  /** The options of the separate TCP/UDP nginx. Without them, streams are part of the main nginx.conf. */
  readonly streamNginx?: StreamNginxOptions | undefined
}

/** Computes nginx's configuration and data incrementally from a live view of the cluster. */
export class Pipeline {
  readonly outputs: Outputs
  /** The objects and settings that nginx has rejected, and the last good versions that replace them. */
  readonly quarantine: Quarantine
  readonly gateway: GatewayStages
  readonly view: ClusterView
  options: PipelineOptions
  extension: NamedExtension | undefined
  /** The configuration that the TCP/UDP nginx has confirmed. The daemon sets it. */
  acceptedStreams: WantedStreams | undefined
  readonly #graph = new Graph()
  readonly #settingStage: PipelineStage
  readonly #versions: VersionStages
  readonly #ingress: IngressStages
  readonly #baseConfig: BaseConfigStages
  #settings: PipelineSettings | undefined
  /**
   * The values that the settings were computed from. While they are deeply equal, the settings are kept and no cell is
   * marked.
   */
  #signature: unknown
  #sharedDicts: DictionarySizes = {}
  #model: Model | undefined
  #sessionRules: SessionRules | undefined
  /** Whether anything other than endpoints and DNS results has changed since the last `update`. */
  #hasNewObjects = false

  constructor(view: ClusterView, options: PipelineOptions) {
    const graph = this.#graph
    this.view = view
    this.options = options
    this.outputs = new Outputs(graph)
    this.quarantine = new Quarantine(graph, ({ kind, key }) =>
      kind === 'ingress' ? this.#versions.ingresses.dirty.add(key) : this.#settingStage.dirty.add(''),
    )
    const parts = { graph, view, outputs: this.outputs, quarantine: this.quarantine, settings: () => this.settings }
    this.#settingStage = graph.stage('settings', () => this.#readSettings())
    this.#versions = addVersionStages(parts)
    this.#ingress = addIngressStages(parts)
    this.gateway = addGatewayStages(parts, this.#ingress.layout)
    const stages = { ingress: this.#ingress, gateway: this.gateway }
    this.#baseConfig = addBaseConfigStages(parts, stages, { ...options, sharedDicts: () => this.#sharedDicts })
    this.configure()
  }

  /** The current settings. Like `frame`, they exist only after the first `update`. */
  get settings(): PipelineSettings {
    return this.#settings as PipelineSettings
  }

  get frame(): WantedBaseConfig {
    return this.#baseConfig.frames.get('') as WantedBaseConfig
  }

  get streams(): WantedStreams | undefined {
    return this.#baseConfig.wantedStreams.get('')
  }

  /** Marks the cells that a change affects. Returns false if there are none, so that no sync is needed. */
  note(change: PipelineChange): boolean {
    const { kind, key } = change
    if (kind !== 'endpointSlices' && kind !== 'names') {
      this.#hasNewObjects = true
      // Discard the cached session rules here rather than in `update`. They also depend on Services that no cell reads,
      // and no `update` follows a change to such a Service.
      this.#sessionRules = undefined
    }
    // `kinds` means that a new kind of object is being watched.
    if (kind === 'kinds') this.configure()
    const routeKind = routeKinds.find((one) => gatewayKinds[one] === kind)
    if (kind === 'ingresses') this.#versions.ingresses.dirty.add(key)
    if (routeKind !== undefined) this.gateway.routeStage.dirty.add(`${routeKind} ${key}`)
    // Invalidate the readers of this object and those of its whole kind. The array makes sure that both calls run.
    const isRead = [this.#graph.invalidate(inputName(change)), this.#graph.invalidate(kind)].includes(true)
    return isRead || kind === 'kinds' || kind === 'ingresses' || routeKind !== undefined
  }

  /** Changes controller options or the extension. The next `update` then recomputes every cell. */
  configure(options: Partial<ControllerOptions> = {}, { extension }: Pick<Pipeline, 'extension'> = this): void {
    this.options = { ...this.options, options: { ...this.options.options, ...options } }
    this.extension = extension
    this.#signature = undefined
    this.#settingStage.dirty.add('')
  }

  /** Recomputes the marked cells. It throws only if an extension throws. */
  update(): void {
    this.#model = undefined
    // The session rules depend on these tables. The quarantine can change them without a call to `note`, so compare
    // their versions before and after the run.
    const tables = [this.outputs.translated, this.gateway.routes, this.gateway.gateways, this.#baseConfig.frames]
    const versions = tables.map(({ version }) => version)
    this.#graph.run()
    if (this.#hasNewObjects || tables.some(({ version }, at) => version !== versions[at]))
      this.#sessionRules = undefined
    this.#hasNewObjects = false
    // If the data has outgrown nginx's shared dictionaries, render nginx.conf again with larger ones.
    const sizes = grownDictionaries((kind) => this.outputs.bytes[kind], this.settings.model.settings, this.#sharedDicts)
    if (!deepEqual(sizes, this.#sharedDicts)) {
      this.#sharedDicts = sizes
      this.#baseConfig.frameStage.dirty.add('')
      this.#graph.run()
    }
    this.quarantine.forgetUnused()
  }

  /**
   * Returns why `--host-ownership` rejects an object in the admission webhook, or `undefined` if it may use its host
   * names.
   */
  whyNotAdmitted(claimant: Claimant): string | undefined {
    return whyNotAdmitted(
      claimant,
      this.#versions.claimants(),
      recordedOwners(this.view.snapshot(), this.options.options),
    )
  }

  /**
   * Returns a function that builds the quarantine entry for an Ingress that nginx has rejected. The function uses the
   * versions that are translated at the time of this call, even if the pipeline is updated later.
   */
  quarantiner(): (key: string, reason: string) => readonly Quarantined[] {
    const { quarantine } = this
    const translated = new Map(this.outputs.translated.entries())
    return (key, reason) => {
      const chosen = translated.get(key)
      if (chosen === undefined) return []
      const { wanted, version, reading } = chosen
      const before = quarantine
        .list('ingress')
        .find((entry) => entry.key === key && isSameIngress(entry.ingress, wanted))
      const rejected = [...(before?.rejected ?? []), { version, reading }]
      const lastGoodVersion = version === 'wanted' ? quarantine.lastGoodOf(wanted, this.settings.context) : undefined
      const isSame = lastGoodVersion !== undefined && isSameIngress(lastGoodVersion, wanted)
      // nginx accepted this very version before, so a change elsewhere has broken it. The last good version would fail
      // too.
      if (isSame) rejected.push({ version: 'last-good', reading })
      const neighbours = this.#ingress.groups
        .neighboursOf(reading)
        .flatMap((other) => translated.get(other)?.wanted ?? [])
      const { reader, context } = this.settings
      const servesLastGood =
        lastGoodVersion !== undefined && !isSame && !gainsProtection(reader(lastGoodVersion, true), reading, context)
      return [
        {
          kind: 'ingress',
          key,
          reason: before?.reason ?? reason,
          ingress: wanted,
          rejected,
          neighbours,
          servesLastGood,
          // `prefix-denial` is the last fallback: a replacement Ingress that returns 503, with each regex shortened to
          // its literal prefix. If nginx rejects that too, nothing is left to answer 503.
          isDenied: version !== 'prefix-denial' && denialOf(wanted, this.settings.context) !== undefined,
        },
      ]
    }
  }

  /** Reports whether any cell depends on an object. */
  references(object: PipelineChange): boolean {
    return this.#graph.isRead(inputName(object))
  }

  /**
   * Returns the model of the whole cluster. Assembling it takes time in proportion to the cluster's size, so do not
   * call this for every change.
   */
  model(): Model {
    this.#model ??= this.#baseConfig.model()
    return this.#model
  }

  /**
   * Returns the rules against which open sessions are re-authorized. Call it only after the first `update`. The same
   * object is returned as long as only endpoints change.
   */
  sessionRules(): SessionRules {
    const { model } = this.frame
    const stages = { ingress: this.#ingress, gateway: this.gateway }
    this.#sessionRules ??= createSessionRules(this, stages, { frame: model, streams: this.streams?.model ?? model })
    return this.#sessionRules
  }

  /**
   * Returns a snapshot for the admission webhook, without endpoints. It has only the Ingresses that could conflict with
   * this one: those in the groups of its hosts, and those that have changed since the last `update`.
   */
  snapshotAround(ingress: Ingress): GatewaySnapshot {
    const snapshot = this.view.snapshot()
    if (this.#settings === undefined) return snapshot
    const names = claimsOf(ingress, this.options.options.annotationsPrefix).map(({ name }) => name)
    const onHosts = this.#ingress.groups.onHosts(names)
    const ingresses = [...onHosts, ...this.#versions.ingresses.dirty].flatMap(
      (key) => objectOf(snapshot.ingresses, key) ?? [],
    )
    return { ...snapshot, ingresses: collectionOf(ingresses), endpointSlices: collectionOf([]) }
  }

  hasNewBaseConfig(): boolean {
    return this.frame.id !== this.#baseConfig.frames.committed('')?.id
  }

  /** Returns the tables whose committed values `acceptedState` reads. */
  statusTables(): readonly PipelineTable<unknown>[] {
    return [
      this.#baseConfig.frames,
      this.gateway.gateways,
      this.gateway.routes,
      this.gateway.policies,
    ] as PipelineTable<unknown>[]
  }

  /**
   * Returns the state that nginx has accepted, from which Gateway and route statuses are written; `undefined` until
   * there is one. `routeKeys` selects the routes (default: all).
   */
  acceptedState(routeKeys?: Iterable<string>): Pick<NginxState, 'model' | 'classes' | 'routed'> | undefined {
    const { gateways, routes, complete } = this.gateway
    const [frame, gateway] = [this.#baseConfig.frames.committed(''), gateways.committed('')]
    const hasStreamNginx = this.options.streamNginx !== undefined
    const streamModel = this.acceptedStreams?.model
    if (frame === undefined || gateway === undefined || (hasStreamNginx && streamModel === undefined)) return undefined
    const listed = [...(routeKeys ?? routes.entries().map(([key]) => key))].flatMap(
      (key) => routes.committed(key) ?? [],
    )
    const stream = [...frame.model.stream, ...(streamModel?.stream ?? [])]
    const streams = [frame.model, streamModel].flatMap((model) => model?.gateway?.streams ?? [])
    const passthrough = frame.model.gateway?.passthrough ?? []
    return {
      ...frame,
      model: { ...frame.model, stream, gateway: { ...complete(gateway, listed, false), streams, passthrough } },
    }
  }

  // The `settings` stage: reads the options, the main ConfigMap and IngressClasses, and marks every other cell if they
  // have changed.
  #readSettings(): void {
    const { quarantine, extension } = this
    const options = {
      ...defaultExtendedOptions,
      ...this.options.options,
      extraFamilies: extension?.families ?? [],
      ...(extension && { hasExtension: true }),
    }
    const recorded = recordedInputs(this.view, this.#graph)
    const report = (problem: Problem): void => this.outputs.putProblems([problem])
    const secrets = withLastGoodPairs(recorded.snapshot.secrets, quarantine.lastGood.pairs, options, report)
    const inputs = { ...recorded, snapshot: { ...recorded.snapshot, secrets } }
    const configMapKey = options.configMap as Parameters<typeof mainConfigMap>[1]
    quarantine.noteSettings(mainConfigMap(inputs.snapshot, configMapKey)?.data)
    const rejected = new Map(quarantine.list('setting').map(({ key, value }) => [key, value]))
    const lastGoodVersion = quarantine.lastGood.settings
    // Remove the values that nginx has rejected, and replace unparsable access restrictions with their last good
    // values.
    const usable = withLastGoodSettings(
      withoutLeftOut(inputs.snapshot, configMapKey, rejected, lastGoodVersion),
      configMapKey,
      lastGoodVersion,
    )
    const settingTexts = mainConfigMap(usable.value, configMapKey)?.data ?? {}
    const base = translateBase(inputs.snapshot, options, settingTexts)
    const { model } = base
    const classes = [...inputs.snapshot.ingressClasses].map((one) => [keyOf(one), (one as { spec?: unknown }).spec])
    this.outputs.putProblems([...usable.problems, ...base.settingProblems, ...base.referenceProblems])
    const signature = [settingTexts, model.global, model.tls, classes]
    if (deepEqual(signature, this.#signature)) return
    const { filesDir } = this.options
    const defaultCertificate = `${filesDir}/${defaultCertificateFile(model, '').name}`
    const paths = { ...defaultConfigPaths, ...this.options.paths, filesDir, defaultCertificate }
    let routing: Routing | undefined
    this.#signature = signature
    this.#settings = {
      ...base,
      ...inputs,
      context: {
        ...base.context,
        rejectionOf: (content) => quarantine.reasonOf(content, settingTexts),
        renewalErrorOf: (secret) => renewalErrorOf(secret, recorded.snapshot.secrets, options),
      },
      texts: settingTexts,
      extension,
      isSelected: createSelector(inputs.snapshot, options),
      // An extension that transforms the whole tree expects a server block for each host, so it disables the routing
      // table.
      form: chooseForm(options, extension?.transform === undefined ? this.options.routes : 'static'),
      routingOf: (one) => {
        routing = routingOf(one, paths, routing)
        return routing
      },
    }
    this.#markEverything()
  }

  #markEverything(): void {
    const snapshot = this.view.snapshot()
    this.#graph.invalidateAll()
    for (const { dirty } of [
      this.#versions.ownership,
      this.#ingress.layoutStage,
      ...this.gateway.singles,
      ...this.#baseConfig.singles,
    ])
      dirty.add('')
    for (const one of snapshot.ingresses) this.note({ kind: 'ingresses', key: keyOf(one) })
    for (const kind of routeKinds)
      for (const one of snapshot[gatewayKinds[kind]] ?? []) this.note({ kind: gatewayKinds[kind], key: keyOf(one) })
  }
}
