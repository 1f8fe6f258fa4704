// The quarantine: the Ingresses, ConfigMap values and Gateway API resources that nginx has rejected, each with the
// reason, and the last good versions that are served instead. The code that applies configurations to nginx adds the
// entries. What is listed here is left out of later configurations, so that one invalid object cannot block all others.
//
// A Gateway API resource is listed as a *content*: a regex of a route, or one version of a Secret or ConfigMap that a
// Gateway uses. Its key is the regex itself, or `namespace/name@resourceVersion`.
//
// The *pipeline* translates cluster objects into configuration incrementally. Its `Graph` tracks the dependencies:
// `recordRead(name)` records that the current computation uses an input, `invalidate(name)` makes all such computations
// run again, and `hasReaders(name)` reports whether there still is one.

import { deepEqual, type Ingress, keyOf, type Secret } from '@kubewire/kube-model'
import { isProtectiveSnippet } from '../../read/protections/sources.ts'
import type { ParsedIngress, ReadContext } from '../../read/translate/drafts.ts'
import type { Graph } from '../graph/graph.ts'
import { inputName } from '../graph/inputs.ts'
import type { SettingTexts } from './rejected-settings.ts'
import { isSameIngress } from './same-ingress.ts'
import type { NamedExtension } from './state-options.ts'

/**
 * The versions of an Ingress that can be translated, in order of preference. `wanted` is the one in the cluster, and
 * `last-good` the last one that nginx accepted. A `closed` version is a substitute that answers 503 on the same paths,
 * so that requests for a protected path cannot reach another Ingress. `closed-prefixes` is a closed version that
 * shortens each regex path to its literal prefix, in case nginx cannot compile the regex.
 */
export type IngressVersion = 'wanted' | 'last-good' | 'closed' | 'closed-prefixes'

/** An Ingress of which nginx has rejected one or more versions. */
export interface QuarantinedIngress {
  readonly kind: 'ingress'
  readonly ingress: Ingress
  /** The rejected versions, in the order in which they were rejected, each with nginx's error. */
  readonly rejectedVersions: readonly {
    readonly version: IngressVersion
    readonly parsed: ParsedIngress
    readonly reason: string
    /** Set if nginx never saw the version, because this extension threw for it. */
    readonly thrown?:
      | { readonly extension: NamedExtension | undefined; readonly renderAgain: () => unknown }
      | undefined
  }[]
  readonly servesLastGood: boolean
  /** What is served or closed instead, for messages. */
  readonly outcome: string
  /** The other Ingresses on its hosts. A change to one of them releases this entry. */
  readonly ingressesSharingHosts: readonly Ingress[]
}

/** An entry of the quarantine: an Ingress, a value of the main ConfigMap, or a Gateway API resource. */
export type QuarantineEntry = { readonly key: string; readonly reason: string } & (
  | QuarantinedIngress
  | { readonly kind: 'setting'; readonly value: string }
  | {
      readonly kind: 'content'
      /**
       * The main ConfigMap's settings when nginx rejected the content. The cause may only be a conflict with one of
       * them, so the entry is released when the settings change.
       */
      readonly settings?: SettingTexts
    }
)

type OfKind<K extends QuarantineEntry['kind']> = Extract<QuarantineEntry, { kind: K }>

/** Stores the entries and the last good versions. When an entry changes, the pipeline recomputes what depends on it. */
export class Quarantine {
  /** The versions to fall back to. Except for `tlsSecrets`, they are the last ones that nginx accepted. */
  readonly lastGood: {
    readonly ingresses: Map<string, Ingress>
    /**
     * The last version of each TLS Secret that had a usable certificate and key, whether or not nginx has loaded it.
     */
    readonly tlsSecrets: Map<string, Secret>
    /** The data of the main ConfigMap. */
    settings: SettingTexts
    /** The user's plug-in module, which the controller loads from the path in its `--extension` flag. */
    extension: NamedExtension | undefined
  } = { ingresses: new Map(), tlsSecrets: new Map(), settings: {}, extension: undefined }
  /** The entries by `<kind> <key>`. For a content, that string also names the input that the graph tracks. */
  readonly #entries = new Map<string, QuarantineEntry>()
  /**
   * The entries that the running update of the pipeline has added. It must not release them again, although an
   * extension's values may differ each time that they are read.
   */
  readonly addedInUpdate: Set<QuarantineEntry> = new Set()
  readonly #usedContentKeys = new Set<string>()
  readonly #graph: Graph
  readonly #onChange: (entry: QuarantineEntry) => void
  /** The main ConfigMap's data at the last call of `releaseIfSettingsChanged`. */
  #settings: SettingTexts | undefined

  /** `add` and `release` call `onChange` for an Ingress or a setting. It must mark that entry for recomputation. */
  constructor(graph: Graph, onChange: (entry: QuarantineEntry) => void) {
    this.#graph = graph
    this.#onChange = onChange
  }

  add(entry: QuarantineEntry): void {
    this.#entries.set(`${entry.kind} ${entry.key}`, entry)
    this.#notify(entry)
  }

  /** Looks up the stored entry with this kind and key. A later `add` may have replaced the given one. */
  current({ kind, key }: Pick<QuarantineEntry, 'kind' | 'key'>): QuarantineEntry | undefined {
    return this.#entries.get(`${kind} ${key}`)
  }

  release(entry: QuarantineEntry): void {
    this.#entries.delete(`${entry.kind} ${entry.key}`)
    this.#notify(entry)
  }

  list<K extends QuarantineEntry['kind']>(kind: K): readonly OfKind<K>[] {
    return [...this.#entries.values()].filter((entry): entry is OfKind<K> => entry.kind === kind)
  }

  /**
   * Returns the entry of an Ingress, unless the Ingress was deleted or changed, or `hasSameInputs` reports a change to
   * the other Ingresses on its hosts or the objects that it refers to. The entry is then deleted. `onChange` is not
   * called, because the caller is already recomputing this Ingress.
   */
  getOrReleaseIngress(
    key: string,
    current: Ingress | undefined,
    hasSameInputs: (entry: QuarantinedIngress) => boolean,
  ): OfKind<'ingress'> | undefined {
    const entry = this.#entries.get(`ingress ${key}`) as OfKind<'ingress'> | undefined
    if (entry === undefined) return undefined
    const isUnchanged = current !== undefined && isSameIngress(entry.ingress, current)
    if (isUnchanged && (hasSameInputs(entry) || this.addedInUpdate.has(entry))) return entry
    this.#entries.delete(`ingress ${key}`)
    return undefined
  }

  /**
   * Returns why nginx rejected the regex, Secret or ConfigMap with the key `content`, or `undefined` if it is not
   * quarantined. An entry that was tested with other settings is released. The call also marks the content as in use.
   */
  contentRejectionReason(content: string, settings: SettingTexts): string | undefined {
    this.#graph.recordRead(`content ${content}`)
    this.#usedContentKeys.add(content)
    const entry = this.#entries.get(`content ${content}`) as OfKind<'content'> | undefined
    if (entry?.settings === undefined || deepEqual(entry.settings, settings)) return entry?.reason
    this.#entries.delete(`content ${content}`)
    return undefined
  }

  /** Returns the keys of the contents that are in use and not quarantined. */
  usedContents(): readonly string[] {
    return [...this.#usedContentKeys].filter((key) => !this.#entries.has(`content ${key}`))
  }

  releaseContent(key: string): void {
    this.#entries.delete(`content ${key}`)
    this.#graph.invalidate(`content ${key}`)
  }

  /**
   * Releases all Ingresses and settings if the main ConfigMap has changed, because it may now define something that
   * they need, such as an nginx variable.
   */
  releaseIfSettingsChanged(data: SettingTexts | undefined): void {
    if (deepEqual(data, this.#settings)) return
    this.#settings = data
    for (const entry of this.#entries.values()) if (entry.kind !== 'content') this.release(entry)
  }

  /** Drops the contents and last good Secrets that the pipeline no longer reads. */
  forgetUnused(): void {
    for (const key of this.#usedContentKeys) {
      if (this.#graph.hasReaders(`content ${key}`)) continue
      this.#usedContentKeys.delete(key)
      this.#entries.delete(`content ${key}`)
    }
    for (const key of this.lastGood.tlsSecrets.keys())
      if (!this.#graph.hasReaders(inputName({ kind: 'secrets', key }))) this.lastGood.tlsSecrets.delete(key)
  }

  /** Returns the last version with the same UID that nginx accepted. */
  storedLastGood(current: Ingress): Ingress | undefined {
    const version = this.lastGood.ingresses.get(keyOf(current))
    return version?.metadata?.uid === current.metadata?.uid ? version : undefined
  }

  /**
   * Returns the last good version of an Ingress, without the snippets that the ConfigMap's risk level or word blocklist
   * now forbids. Returns `undefined` if there is none, or if one of those snippets may restrict access.
   *
   * @param isNeeded - says, by name, which snippets the caller serves
   */
  lastGoodIngress(
    current: Ingress,
    { settings, options }: ReadContext,
    isNeeded: (name: string) => boolean = () => true,
  ): Ingress | undefined {
    const lastGoodVersion = this.storedLastGood(current)
    if (lastGoodVersion === undefined) return undefined
    const annotations = Object.entries(lastGoodVersion.metadata?.annotations ?? {})
    const isSnippet = (name: string): boolean =>
      name.startsWith(`${options.annotationsPrefix}/`) && name.endsWith('-snippet')
    // Snippet annotations have the risk level Critical, so any lower limit forbids them.
    const isForbidden = (snippet: string): boolean =>
      settings['annotations-risk-level'] !== 'Critical' ||
      settings['annotation-value-word-blocklist'].some((word) => snippet.includes(word))
    const forbidden = annotations.filter(([name, text]) => isSnippet(name) && isForbidden(text))
    if (forbidden.length === 0) return lastGoodVersion
    const mayRestrictAccess = forbidden.some(([key, text]) => {
      const name = key.slice(options.annotationsPrefix.length + 1)
      return isNeeded(name) && isProtectiveSnippet(name, text, options.extraFamilies)
    })
    if (mayRestrictAccess) return undefined
    const kept = Object.fromEntries(annotations.filter((annotation) => !forbidden.includes(annotation)))
    return { ...lastGoodVersion, metadata: { ...lastGoodVersion.metadata, annotations: kept } }
  }

  #notify(entry: QuarantineEntry): void {
    if (entry.kind === 'content') this.#graph.invalidate(`content ${entry.key}`)
    else this.#onChange(entry)
  }
}
