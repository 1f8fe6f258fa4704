// The one store of what nginx has rejected, each with its reason, and of the last good versions that are served instead.

import { deepEqual, type Ingress, keyOf, type Secret } from '@kubewire/kube-model'
import { restrictsAccess } from '../../read/config-map/security.ts'
import type { ReadContext, ReadIngress } from '../../read/translate/drafts.ts'
import type { Graph } from '../graph/graph.ts'
import { inputName } from '../graph/inputs.ts'
import type { SettingTexts } from './left-out-settings.ts'
import { isSameIngress } from './same-ingress.ts'
import type { NamedExtension } from './state-options.ts'

/** What may be translated for an Ingress, best first. The denials are those of read/translate/denial.ts. */
export type IngressVersion = 'wanted' | 'last-good' | 'denial' | 'prefix-denial'

/** An Ingress of which nginx has rejected some versions. */
export interface QuarantinedIngress {
  readonly kind: 'ingress'
  readonly ingress: Ingress
  /** In the order of their rejection. */
  readonly rejected: readonly { readonly version: IngressVersion; readonly reading: ReadIngress }[]
  readonly servesLastGood: boolean
  /** Whether a denial stands in for it where no last good version does. */
  readonly isDenied?: boolean
  /** The other Ingresses of its hosts. */
  readonly neighbours: readonly Ingress[]
}

/** Something that nginx has rejected. */
export type Quarantined = { readonly key: string; readonly reason: string } & (
  | QuarantinedIngress
  | { readonly kind: 'setting'; readonly value: string }
  /** A regex of a route, or a version of a Secret or ConfigMap that a Gateway uses. */
  | {
      readonly kind: 'content'
      /** Those that it was tested with. It may only conflict with one of them, so others release it. */
      readonly settings?: SettingTexts
    }
)

type OfKind<K extends Quarantined['kind']> = Extract<Quarantined, { kind: K }>

/** The store. Cells that read an entry are recomputed when it changes. */
export class Quarantine {
  /** What nginx accepted last. */
  readonly lastGood: {
    readonly ingresses: Map<string, Ingress>
    /** TLS Secrets; nginx need not have accepted them. */
    readonly pairs: Map<string, Secret>
    settings: SettingTexts
    extension: NamedExtension | undefined
  } = { ingresses: new Map(), pairs: new Map(), settings: {}, extension: undefined }
  readonly #entries = new Map<string, Quarantined>()
  readonly #asked = new Set<string>()
  readonly #graph: Graph
  readonly #onChange: (entry: Quarantined) => void
  #settings: SettingTexts | undefined

  /** `onChange` must recompute the Ingress or the settings of an entry that was added or released. */
  constructor(graph: Graph, onChange: (entry: Quarantined) => void) {
    this.#graph = graph
    this.#onChange = onChange
  }

  add(entry: Quarantined): void {
    this.#entries.set(`${entry.kind} ${entry.key}`, entry)
    this.#notify(entry)
  }

  /** The entry that is in force for the same thing. */
  current({ kind, key }: Quarantined): Quarantined | undefined {
    return this.#entries.get(`${kind} ${key}`)
  }

  release(entry: Quarantined): void {
    this.#entries.delete(`${entry.kind} ${entry.key}`)
    this.#notify(entry)
  }

  list<K extends Quarantined['kind']>(kind: K): readonly OfKind<K>[] {
    return [...this.#entries.values()].filter((entry): entry is OfKind<K> => entry.kind === kind)
  }

  /** The entry of an Ingress, which is released if the Ingress or one of its inputs has changed. */
  ofIngress(
    key: string,
    current: Ingress | undefined,
    hasSameInputs: (entry: QuarantinedIngress) => boolean,
  ): OfKind<'ingress'> | undefined {
    const entry = this.#entries.get(`ingress ${key}`) as OfKind<'ingress'> | undefined
    if (entry === undefined || (current !== undefined && isSameIngress(entry.ingress, current) && hasSameInputs(entry)))
      return entry
    this.#entries.delete(`ingress ${key}`)
    return undefined
  }

  /** Why nginx rejects a content, given the settings in use. */
  reasonOf(content: string, settings: SettingTexts): string | undefined {
    this.#graph.read(`content ${content}`)
    this.#asked.add(content)
    const entry = this.#entries.get(`content ${content}`) as OfKind<'content'> | undefined
    if (entry?.settings === undefined || deepEqual(entry.settings, settings)) return entry?.reason
    this.#entries.delete(`content ${content}`)
    return undefined
  }

  /** The contents that are in use and not quarantined. */
  usedContents(): readonly string[] {
    return [...this.#asked].filter((key) => !this.#entries.has(`content ${key}`))
  }

  releaseContent(key: string): void {
    this.#entries.delete(`content ${key}`)
    this.#graph.invalidate(`content ${key}`)
  }

  /** Releases Ingresses and settings if the ConfigMap has changed: it may now define what they were missing. */
  noteSettings(data: SettingTexts | undefined): void {
    if (deepEqual(data, this.#settings)) return
    this.#settings = data
    for (const entry of this.#entries.values()) if (entry.kind !== 'content') this.release(entry)
  }

  /** Forgets the contents and Secrets that nothing uses any more. */
  forgetUnused(): void {
    for (const key of this.#asked) {
      if (this.#graph.isRead(`content ${key}`)) continue
      this.#asked.delete(key)
      this.#entries.delete(`content ${key}`)
    }
    for (const key of this.lastGood.pairs.keys())
      if (!this.#graph.isRead(inputName({ kind: 'secrets', key }))) this.lastGood.pairs.delete(key)
  }

  /**
   * The last good version of an Ingress, without the snippets that the ConfigMap now forbids. There is none if such a
   * snippet restricts access.
   */
  lastGoodOf(current: Ingress, { settings, options }: ReadContext): Ingress | undefined {
    const good = this.lastGood.ingresses.get(keyOf(current))
    if (good === undefined || good.metadata?.uid !== current.metadata?.uid) return undefined
    const annotations = Object.entries(good.metadata?.annotations ?? {})
    const forbidden = annotations.filter(
      ([name, text]) =>
        name.startsWith(`${options.annotationsPrefix}/`) &&
        name.endsWith('-snippet') &&
        (settings['annotations-risk-level'] !== 'Critical' ||
          settings['annotation-value-word-blocklist'].some((word) => text.includes(word))),
    )
    if (forbidden.length === 0) return good
    if (forbidden.some(([name, text]) => /\/(?:auth|modsecurity)-snippet$/.test(name) || restrictsAccess.test(text)))
      return undefined
    const kept = Object.fromEntries(annotations.filter((one) => !forbidden.includes(one)))
    return { ...good, metadata: { ...good.metadata, annotations: kept } }
  }

  #notify(entry: Quarantined): void {
    if (entry.kind === 'content') this.#graph.invalidate(`content ${entry.key}`)
    else this.#onChange(entry)
  }
}
