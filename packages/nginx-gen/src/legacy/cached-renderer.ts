// Renders a `Model` (the servers and backends translated from a cluster) as nginx.conf, the files that it refers to,
// and the data for nginx's shared memory. Used by the deprecated `createStateRenderer` in render-state.ts.
//
// With dynamic routing, hosts and paths are entries of a Lua routing table instead of server blocks. nginx.conf then
// has one settings class for each distinct set of location settings.

import { deepEqual } from '@kubewire/kube-model'
import { defaultCertificateFile, type StateRendererOptions } from '../control/quarantine/state-options.ts'
import { applyTransform } from '../generate/nginx-conf/apply-transform.ts'
import { createRenderer } from '../generate/nginx-conf/render.ts'
import type { RunningSettingsClasses } from '../generate/routing/classes/kept-classes.ts'
import { createRoutedRenderer, type RoutedConfig } from '../generate/routing/render-routed.ts'
import { dynamicData } from '../generate/shared-memory/backends.ts'
import type { NginxState } from '../generate/shared-memory/changes.ts'
import {
  computeDictionarySizes,
  type DictionarySizes,
  storedBytes,
} from '../generate/shared-memory/dictionary-sizes.ts'
import type { Translator } from '../generate/translate-cluster.ts'
import { createTranslator } from '../generate/translate-objects.ts'
import type { ConfigTree } from '../language/syntax/node.ts'
import { printConfig } from '../language/syntax/print.ts'
import type { Extension } from '../read/extension.ts'
import type { Model } from '../read/model/model.ts'
import type { NamedFile } from '../read/model/tls.ts'

/** A translator (API objects to `Model`) and a renderer (`Model` to nginx's state), with their caches. */
export interface CachedRenderer {
  translator: Translator
  render(
    model: Model,
    extension: Extension | undefined,
    classes: RunningSettingsClasses,
  ): NginxState & { readonly files: readonly NamedFile[] }
}

/** Creates a renderer with empty caches. It enlarges nginx's shared dictionaries when the data outgrows them. */
export function createCachedRenderer(parts: StateRendererOptions): CachedRenderer {
  const renderer = createRenderer()
  const routedRenderer = createRoutedRenderer()
  let sharedDicts: DictionarySizes = {}
  const render: CachedRenderer['render'] = (model, extension, classes) => {
    const { filesDir } = parts
    const certificate = defaultCertificateFile(model, parts.fallbackCertificate)
    const paths = { ...parts.paths, filesDir, sharedDicts, defaultCertificate: `${filesDir}/${certificate.name}` }
    // `routes: 'data'` enables dynamic routing. An extension that transforms nginx.conf turns it off again, because
    // such an extension expects a server block for each host.
    const usesRoutingTable = parts.routes === 'data' && extension?.transform === undefined
    const { table, ...fields } = usesRoutingTable
      ? withRoutingTable(routedRenderer.render(model, paths, classes.inNginxConf, classes.inRoutingTable))
      : withoutRoutingTable(printTransformed(renderer.render(model, paths), extension, model))
    const data = dynamicData(model, parts.resolve, table)
    const bytesOfKind = (kind: keyof typeof data): number =>
      Object.entries(data[kind]).reduce((sum, [key, text]) => sum + storedBytes(key, text), 0)
    sharedDicts = computeDictionarySizes(bytesOfKind, model.settings, sharedDicts)
    // If the data has outgrown the shared dictionaries, render again with their new sizes.
    if (!deepEqual(sharedDicts, paths.sharedDicts)) return render(model, extension, classes)
    return { ...fields, model, data, files: [...model.files, certificate] }
  }
  return { translator: createTranslator(parts.options), render }
}

/**
 * The fields of a state that depend on whether there is a routing table:
 *
 * - `frame`: compared to detect a change that needs a reload. It is a hash of nginx.conf without the settings classes,
 *   or the whole text if there is no routing table.
 * - `rendered`: the settings classes in nginx.conf.
 * - `classes`: those of them that are in use.
 * - `routed`: the hosts that are served from the routing table.
 */
type RoutingFields = Pick<NginxState, 'text' | 'frame' | 'classes' | 'rendered' | 'routed'> & {
  readonly table: RoutedConfig['table']
}

function withRoutingTable({ tree, frame, classes, rendered, table, hosts }: RoutedConfig): RoutingFields {
  const routed = new Set(hosts.filter(({ kind }) => kind === 'routed').map(({ host }) => host))
  return { text: printConfig(tree), frame, classes, rendered, routed, table }
}

function withoutRoutingTable(text: string): RoutingFields {
  return { text, frame: text, classes: [], rendered: [], routed: new Set(), table: {} }
}

function printTransformed(tree: ConfigTree, extension: Extension | undefined, model: Model): string {
  return printConfig(applyTransform(extension, tree, model))
}
