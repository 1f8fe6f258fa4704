// A scratch pipeline that renders parts of the cluster, for the search for what nginx rejects.

import { type ConfigMap, type Ingress, keyOf, type ObjectCollection, objectKey } from '@kubewire/kube-model'
import { Pipeline } from '../pipeline/pipeline.ts'
import { collectionOf } from '../quarantine/collection-of.ts'
import { frozenSnapshot } from '../quarantine/frozen-snapshot.ts'
import type { SettingTexts } from '../quarantine/left-out-settings.ts'
import type { Candidate } from './sync-port.ts'

/** A part of the cluster. */
export interface TrialPart {
  readonly ingresses: readonly Ingress[]
  /** Default: those in use. */
  readonly settings?: SettingTexts
  /** Gateway API contents that count as rejected. */
  readonly without?: readonly string[]
  /** Whether the last good extension takes the place of the one in use. */
  readonly hasGoodExtension?: boolean
}

/** Renders parts of the cluster as it was when the trial began. */
export class Trial {
  readonly #pipeline: Pipeline
  readonly #inUse: SettingTexts
  readonly #extensions: { readonly [K in 'inUse' | 'good']: Pipeline['extension'] }
  #ingresses: ObjectCollection<Ingress> = collectionOf([])
  #settings: SettingTexts
  #without: readonly string[] = []

  constructor(source: Pipeline) {
    const frozen = frozenSnapshot(source.view.snapshot())
    const { options } = source.options
    const configMapOf = (name: string, namespace?: string): ConfigMap | undefined =>
      objectKey(namespace, name) === options.configMap
        ? { data: this.#settings }
        : frozen.configMaps.get(name, namespace)
    const snapshot = {
      ...frozen,
      configMaps: { ...frozen.configMaps, get: configMapOf },
      ingresses: {
        size: frozen.ingresses.size,
        get: (name: string, namespace?: string) => this.#ingresses.get(name, namespace),
        [Symbol.iterator]: () => this.#ingresses[Symbol.iterator](),
      },
    }
    this.#inUse = source.settings.texts
    this.#settings = this.#inUse
    this.#pipeline = new Pipeline(
      { snapshot: () => snapshot, slicesOf: source.view.slicesOf, unreadSecrets: () => new Set(), resolve: () => [] },
      // The Ingresses of a part have lost their rejected names already.
      { ...source.options, options: { ...options, hostOwnership: false } },
    )
    const { quarantine } = this.#pipeline
    this.#extensions = { inUse: source.extension, good: source.quarantine.lastGood.extension }
    // They stay rejected whichever settings a part has.
    for (const { kind, key, reason } of source.quarantine.list('content')) quarantine.add({ kind, key, reason })
    for (const [key, secret] of source.quarantine.lastGood.pairs) quarantine.lastGood.pairs.set(key, secret)
  }

  /** The Secrets, ConfigMaps and regexes that the Gateways and routes of the last part use. */
  contents(): readonly string[] {
    return this.#pipeline.quarantine.usedContents()
  }

  render({ ingresses, settings = this.#inUse, without = [], hasGoodExtension }: TrialPart): Candidate {
    const pipeline = this.#pipeline
    const { quarantine, outputs } = pipeline
    const before = this.#ingresses
    this.#ingresses = collectionOf(ingresses)
    for (const one of new Set([...before, ...ingresses])) {
      const [name = '', namespace] = [one.metadata?.name, one.metadata?.namespace]
      if (before.get(name, namespace) !== this.#ingresses.get(name, namespace))
        pipeline.note({ kind: 'ingresses', key: keyOf(one) })
      // A last good version may have what the ConfigMap now forbids.
      quarantine.lastGood.ingresses.set(keyOf(one), one)
    }
    const extension = hasGoodExtension ? this.#extensions.good : this.#extensions.inUse
    if (settings !== this.#settings || extension !== pipeline.extension) pipeline.configure({}, { extension })
    this.#settings = settings
    for (const key of this.#without) quarantine.releaseContent(key)
    for (const key of without) quarantine.add({ kind: 'content', key, reason: 'under test' })
    this.#without = without
    pipeline.update()
    return { text: pipeline.frame.textWith(outputs.classes.values()), files: outputs.files.values() }
  }
}
