// Renders nginx configurations for subsets of the cluster, so that find-rejected.ts can test them with `nginx -t` and
// find the object that nginx rejects.
//
// A `Pipeline` incrementally turns Kubernetes objects into nginx configuration. This file uses a scratch copy, and
// leaves the controller's own untouched. A pipeline's `quarantine` lists what nginx has rejected. The pipeline skips
// those items, and serves the "last good" version (the last that nginx accepted) instead, if there is one.

import { type ConfigMap, type Ingress, keyOf, type ObjectCollection, objectKey } from '@kubewire/kube-model'
import { Pipeline } from '../pipeline/pipeline.ts'
import { collectionOf } from '../quarantine/collection-of.ts'
import { frozenSnapshot } from '../quarantine/frozen-snapshot.ts'
import type { SettingTexts } from '../quarantine/rejected-settings.ts'
import type { CandidateConfig } from './sync-port.ts'

/** The subset of the cluster to render. */
export interface ClusterSubset {
  readonly ingresses: readonly Ingress[]
  /** The data of the main ConfigMap. Default: the settings in use. */
  readonly settings?: SettingTexts
  /** The keys of the Gateway API Secrets, ConfigMaps and regexes to treat as rejected. */
  readonly excludedContentKeys?: readonly string[]
  /** Whether to use the last good version of the extension (the module that `--extension` loads). */
  readonly usesLastGoodExtension?: boolean
}

/** Renders subsets of the cluster as it was when this object was created. */
export class SubsetRenderer {
  readonly #scratchPipeline: Pipeline
  readonly #currentSettings: SettingTexts
  readonly #extensions: Readonly<Record<'current' | 'lastGood', Pipeline['extension']>>
  // The subset that the scratch pipeline sees. `render` replaces it.
  #ingresses: ObjectCollection<Ingress> = collectionOf([])
  #settings: SettingTexts
  #excludedContentKeys: readonly string[] = []

  constructor(source: Pipeline) {
    const snapshot = this.#createSubsetSnapshot(source)
    const { options } = source.options
    this.#currentSettings = source.settings.configMapData
    this.#settings = this.#currentSettings
    this.#scratchPipeline = new Pipeline(
      {
        snapshot: () => snapshot,
        endpointSlicesOf: source.view.endpointSlicesOf,
        unfetchedSecrets: () => new Set(),
        resolve: () => [],
      },
      // `hostOwnership` removes from an Ingress the hosts that it may not use. That is already done for the Ingresses
      // passed to `render`.
      { ...source.options, options: { ...options, hostOwnership: false } },
    )
    const { quarantine } = this.#scratchPipeline
    this.#extensions = { current: source.extension, lastGood: source.quarantine.lastGood.extension }
    // Keep the rejected Secrets, ConfigMaps and regexes (kind `content`) quarantined in every test. The copies omit the
    // `settings` field, because an entry that has it is released as soon as a test uses different settings.
    for (const { kind, key, reason } of source.quarantine.list('content')) quarantine.add({ kind, key, reason })
    // Copy the last good certificate and key of each Secret.
    for (const [key, secret] of source.quarantine.lastGood.tlsSecrets) quarantine.lastGood.tlsSecrets.set(key, secret)
  }

  /**
   * Returns the cluster as the scratch pipeline sees it: a frozen copy, except that the Ingresses and the main
   * ConfigMap are read from `#ingresses` and `#settings` on each access.
   */
  #createSubsetSnapshot(source: Pipeline): ReturnType<typeof frozenSnapshot> {
    const frozen = frozenSnapshot(source.view.snapshot())
    const { options } = source.options
    const configMapOf = (name: string, namespace?: string): ConfigMap | undefined =>
      objectKey(namespace, name) === options.configMap
        ? { data: this.#settings }
        : frozen.configMaps.get(name, namespace)
    return {
      ...frozen,
      configMaps: { ...frozen.configMaps, get: configMapOf },
      ingresses: {
        size: frozen.ingresses.size,
        get: (name: string, namespace?: string) => this.#ingresses.get(name, namespace),
        [Symbol.iterator]: () => this.#ingresses[Symbol.iterator](),
      },
    }
  }

  /** Returns the keys of the Secrets, ConfigMaps and regexes that Gateways and routes used in the last `render`. */
  gatewayContentKeys(): readonly string[] {
    return this.#scratchPipeline.quarantine.usedContents()
  }

  /** Returns the text of nginx.conf for a subset, and the files that it refers to. */
  render({
    ingresses,
    settings = this.#currentSettings,
    excludedContentKeys = [],
    usesLastGoodExtension,
  }: ClusterSubset): CandidateConfig {
    const pipeline = this.#scratchPipeline
    const { quarantine, outputs } = pipeline
    const before = this.#ingresses
    this.#ingresses = collectionOf(ingresses)
    // Notify the pipeline of each Ingress that was added, replaced or removed since the last call.
    for (const ingress of new Set([...before, ...ingresses])) {
      const { name = '', namespace } = ingress.metadata ?? {}
      if (before.get(name, namespace) !== this.#ingresses.get(name, namespace))
        pipeline.markChanged({ kind: 'ingresses', key: keyOf(ingress) })
      // The Ingress may use annotations that the ConfigMap now forbids. As a last good version, it is still rendered.
      quarantine.lastGood.ingresses.set(keyOf(ingress), ingress)
    }
    const extension = usesLastGoodExtension ? this.#extensions.lastGood : this.#extensions.current
    if (settings !== this.#settings || extension !== pipeline.extension) pipeline.configure({}, { extension })
    this.#settings = settings
    for (const key of this.#excludedContentKeys) quarantine.releaseContent(key)
    for (const key of excludedContentKeys) quarantine.add({ kind: 'content', key, reason: 'under test' })
    this.#excludedContentKeys = excludedContentKeys
    pipeline.update()
    return {
      text: pipeline.baseConfig.printWithClasses(outputs.settingsClasses.values()),
      files: outputs.files.values(),
    }
  }
}
