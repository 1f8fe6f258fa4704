// Snapshot → wanted state of nginx. Serves the last good version of an Ingress whose new one is refused, and leaves out
// what is in quarantine. Pure but for its memory of good versions.

import {
  type ClusterSnapshot,
  deepEqual,
  type Ingress,
  keyOf,
  type ObjectKey,
  type ObjectRef,
  objectKey,
  type Problem,
} from '@kubewire/kube-model'
import { collectionOf } from '../control/quarantine/collection-of.ts'
import { mainConfigMap, type SettingTexts, withLastGoodSettings } from '../control/quarantine/left-out-settings.ts'
import {
  defaultCertificateFile,
  type NamedExtension,
  type StateRendererOptions,
} from '../control/quarantine/state-options.ts'
import { createRenderer } from '../generate/nginx-conf/render.ts'
import type { HeldClasses } from '../generate/routing/kept-classes.ts'
import { createRoutedRenderer, type RoutedConfig } from '../generate/routing/render-routed.ts'
import { backendTexts, dynamicData } from '../generate/shared-memory/backends.ts'
import type { NginxState } from '../generate/shared-memory/changes.ts'
import { type DictionarySizes, grownDictionaries, storedBytes } from '../generate/shared-memory/dictionary-sizes.ts'
import type { Translator } from '../generate/translate-cluster.ts'
import { createTranslator } from '../generate/translate-objects.ts'
import type { ConfigTree } from '../language/syntax/node.ts'
import { printConfig } from '../language/syntax/print.ts'
import type { Extension } from '../read/extension.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'
import type { Model } from '../read/model/model.ts'
import type { NamedFile } from '../read/model/tls.ts'
import { snapshotOfIngresses } from './additions.ts'
import { refreshEndpoints } from './refresh-endpoints.ts'

/** A wanted state with what led to it. */
export interface WantedState extends NginxState {
  readonly problems: readonly Problem[]
  /** Ingresses that the state is made of, in the version that was used; those served before first. */
  readonly served: ReadonlyMap<ObjectKey, Ingress>
  /** Every file the text names; contents decide the names. */
  readonly files: readonly NamedFile[]
  /** The data of the main ConfigMap, as it was used. */
  readonly settingTexts: SettingTexts
}

/** What becomes of an Ingress. Without a last good version, `previous` means `drop`. */
export type IngressFate = 'serve' | 'previous' | 'drop'

/** Makes wanted states. */
export interface StateRenderer {
  /** The state of a snapshot; `fateOf` says which Ingresses are served in their last good version, or not at all. */
  render(snapshot: ClusterSnapshot, fateOf: (ingress: Ingress) => IngressFate): WantedState
  /** The state of a cluster that has only these Ingresses. Cheap, and leaves the caches of `render` alone. */
  renderOnly(snapshot: ClusterSnapshot, ingresses: readonly Ingress[]): WantedState
  /** The settings that nginx accepted last. */
  readonly goodSettings: SettingTexts
  /** Gives up the last good value of a setting, which nginx now rejects too. */
  forgetSetting(key: string): void
  /** Whether nginx has accepted this version of an Ingress. */
  isAccepted(ingress: Ingress): boolean
  /** Changes options from the next rendering on. */
  configure(options: Partial<ControllerOptions>): void
  /** Tells which classes of settings nginx has, so that those no route enters stay for a while. */
  keepClasses(names: readonly string[]): void
  /** The state with the endpoints of these Services as they are now; `undefined` where only `render` can tell. */
  refresh(state: WantedState, snapshot: ClusterSnapshot, services: ReadonlySet<ObjectKey>): WantedState | undefined
  /** Remembers the Ingresses of a state that nginx accepted as their last good versions. */
  accept(state: WantedState): void
  /** The same for the Ingresses alone. */
  acceptIngresses(served: WantedState['served']): void
  /** Whether there is a last good version of an Ingress. */
  hasGood(key: ObjectKey): boolean
  /** Uses an extension from the next rendering on. */
  extend(extension: NamedExtension | undefined): void
  /** Goes back to the last extension that nginx accepted; `undefined` when the one in use is that, else the one given up. */
  giveUpExtension(): NamedExtension | undefined
}

const noClasses: HeldClasses = { all: [], entered: [] }

/**
 * Creates a renderer.
 *
 * @deprecated Since 0.2.0. Use `translateIngresses` and `renderRouted`.
 */
export function createStateRenderer(parts: StateRendererOptions): StateRenderer {
  const { resolve } = parts
  let { options } = parts
  let heldClasses = noClasses
  let extension: NamedExtension | undefined
  let goodExtension: NamedExtension | undefined
  let good: ReadonlyMap<ObjectKey, Ingress> = new Map()
  let goodSettings: SettingTexts = {}
  const whole = createPipeline(parts)
  const partial = createPipeline(parts)
  const configure = (changed: Partial<ControllerOptions>): void => {
    options = { ...options, ...changed }
    for (const pipeline of [whole, partial])
      pipeline.translator = createTranslator({ ...options, extraFamilies: extension?.families ?? [] })
  }
  const extend = (next: NamedExtension | undefined): void => {
    if (next === extension) return
    extension = next
    configure({})
  }
  const render = (pipeline: Pipeline, snapshot: ClusterSnapshot, classes: HeldClasses): WantedState => {
    const reference = options.configMap as ObjectKey | undefined
    const { value: kept, problems } = withLastGoodSettings(snapshot, reference, goodSettings)
    const first = pipeline.translator.translate(kept)
    const refused = first.refused.map((ref) => objectKey(ref.namespace, ref.name)).filter((key) => good.has(key))
    // A rejected update keeps the previous version active, as in ingress-nginx.
    const used = refused.length === 0 ? kept : substituted(kept, new Set(refused), good)
    const { value: model, accepted } = used === kept ? first : pipeline.translator.translate(used)
    return {
      ...pipeline.render(model, extension, classes),
      problems: [...problems, ...first.problems],
      served: servedOf(used, accepted, good),
      settingTexts: mainConfigMap(used, reference)?.data ?? {},
    }
  }
  return {
    render: (snapshot, fateOf) => render(whole, withFates(snapshot, fateOf, good), heldClasses),
    renderOnly: (snapshot, ingresses) => render(partial, snapshotOfIngresses(snapshot, ingresses), noClasses),
    get goodSettings() {
      return goodSettings
    },
    forgetSetting: (key) => {
      goodSettings = { ...goodSettings, [key]: '' }
    },
    isAccepted: (ingress) => good.get(keyOf(ingress)) === ingress,
    configure,
    refresh: (state, snapshot, services) => {
      const model = refreshEndpoints(state.model, snapshot, services)
      if (model === undefined) return undefined
      const changed = model.backends.filter((backend, at) => backend !== state.model.backends[at])
      const backends = { ...state.data.backends, ...backendTexts(changed, resolve, model.options) }
      return { ...state, model, data: { ...state.data, backends } }
    },
    accept: (state) => {
      good = state.served
      heldClasses = { ...heldClasses, entered: state.classes }
      goodSettings = state.settingTexts
      goodExtension = extension
    },
    acceptIngresses: (served) => {
      good = served
    },
    hasGood: (key) => good.has(key),
    keepClasses: (names) => {
      heldClasses = { ...heldClasses, all: names }
    },
    extend,
    giveUpExtension: () => {
      const given = extension === goodExtension ? undefined : extension
      extend(goodExtension)
      return given
    },
  }
}

/** A translator and a renderer, with their caches. */
interface Pipeline {
  translator: Translator
  render(model: Model, extension: Extension | undefined, classes: HeldClasses): NginxState & Pick<WantedState, 'files'>
}

function createPipeline(parts: StateRendererOptions): Pipeline {
  const renderer = createRenderer()
  const routedRenderer = createRoutedRenderer()
  let sharedDicts: DictionarySizes = {}
  const render: Pipeline['render'] = (model, extension, classes) => {
    const { filesDir } = parts
    const certificate = defaultCertificateFile(model, parts.fallbackCertificate)
    const paths = { ...parts.paths, filesDir, sharedDicts, defaultCertificate: `${filesDir}/${certificate.name}` }
    // An extension that changes the whole tree expects a server for each host in it.
    const isRouted = parts.routes === 'data' && extension?.transform === undefined
    const { table, ...form } = isRouted
      ? routedForm(routedRenderer.render(model, paths, classes.all, classes.entered))
      : staticForm(printTransformed(renderer.render(model, paths), extension, model))
    const data = dynamicData(model, parts.resolve, table)
    const bytes = (kind: keyof typeof data): number =>
      Object.entries(data[kind]).reduce((sum, [key, text]) => sum + storedBytes(key, text), 0)
    sharedDicts = grownDictionaries(bytes, model.settings, sharedDicts)
    if (!deepEqual(sharedDicts, paths.sharedDicts)) return render(model, extension, classes)
    return { ...form, model, data, files: [...model.files, certificate] }
  }
  return { translator: createTranslator(parts.options), render }
}

/** The part of a state that depends on the form of the configuration. */
type StateForm = Pick<NginxState, 'text' | 'frame' | 'classes' | 'rendered' | 'routed'> & {
  readonly table: RoutedConfig['table']
}

function routedForm({ tree, frame, classes, rendered, table, hosts }: RoutedConfig): StateForm {
  const routed = new Set(hosts.filter(({ kind }) => kind === 'routed').map(({ host }) => host))
  return { text: printConfig(tree), frame, classes, rendered, routed, table }
}

function staticForm(text: string): StateForm {
  return { text, frame: text, classes: [], rendered: [], routed: new Set(), table: {} }
}

function printTransformed(tree: ConfigTree, extension: Extension | undefined, model: Model): string {
  return printConfig(extension?.transform?.(tree, model) ?? tree)
}

function servedOf(
  snapshot: ClusterSnapshot,
  accepted: readonly ObjectRef[],
  good: ReadonlyMap<ObjectKey, Ingress>,
): ReadonlyMap<ObjectKey, Ingress> {
  const served = new Map<ObjectKey, Ingress>()
  const fresh = new Map<ObjectKey, Ingress>()
  for (const { namespace, name } of accepted) {
    const ingress = snapshot.ingresses.get(name, namespace)
    if (ingress === undefined) continue
    const key = objectKey(namespace, name)
    if (good.get(key) === ingress) served.set(key, ingress)
    else fresh.set(key, ingress)
  }
  for (const [key, ingress] of fresh) served.set(key, ingress)
  return served
}

function withFates(
  snapshot: ClusterSnapshot,
  fateOf: (ingress: Ingress) => IngressFate,
  good: ReadonlyMap<ObjectKey, Ingress>,
): ClusterSnapshot {
  let isChanged = false
  const kept: Ingress[] = []
  for (const ingress of snapshot.ingresses) {
    const fate = fateOf(ingress)
    const version = fate === 'serve' ? ingress : fate === 'previous' ? good.get(keyOf(ingress)) : undefined
    if (version !== undefined) kept.push(version)
    if (version !== ingress) isChanged = true
  }
  return isChanged ? { ...snapshot, ingresses: collectionOf(kept) } : snapshot
}

function substituted(
  snapshot: ClusterSnapshot,
  wanted: ReadonlySet<ObjectKey>,
  good: ReadonlyMap<ObjectKey, Ingress>,
): ClusterSnapshot {
  const ingresses = [...snapshot.ingresses].map((ingress) => {
    const key = keyOf(ingress)
    return wanted.has(key) ? (good.get(key) ?? ingress) : ingress
  })
  return { ...snapshot, ingresses: collectionOf(ingresses) }
}
