// Renders a whole model (the translated Ingresses and settings) with dynamic routing: Lua looks each request up in a
// routing table, so that most route changes need no reload. The result is nginx.conf plus that table. The simulator
// and library users call this; the ingress-ts controller produces the same output incrementally.
//
// nginx.conf contains only what Lua cannot do: the global settings, one server for all hosts in the table, a named
// location for each distinct set of settings (a "settings class"), and the servers of hosts that need their own block.

import { withoutUndefined } from '@kubewire/kube-model/internal'
import type { ConfigTree } from '../../language/syntax/node.ts'
import type { Model } from '../../read/model/model.ts'
import { type ConfigPaths, defaultConfigPaths } from '../nginx-conf/paths.ts'
import { renderBaseConfig, renderCompleteConfig } from './base-config.ts'
import { createSettingsClassKeeper } from './classes/kept-classes.ts'
import type { HostPlan } from './hosts/plan-hosts.ts'
import { createRoutingContext, type RoutingContext } from './routing.ts'
import type { RouteTable } from './table/table.ts'

/** An nginx.conf with dynamic routing, and the routing table that its Lua router reads. */
export interface RoutedConfig {
  readonly tree: ConfigTree
  /** The hash of the configuration without its settings classes. If it changes, nginx must be reloaded. */
  readonly frame: string
  /** The sorted names of the settings classes that the routes use. */
  readonly classes: readonly string[]
  /**
   * The names of all settings classes in the tree: those in use, and some that are kept from earlier configurations so
   * that a route can return to them without a reload.
   */
  readonly rendered: readonly string[]
  readonly table: RouteTable
  readonly hosts: readonly HostPlan[]
}

/** Renders successive models with dynamic routing, and reuses the unchanged parts of the previous result. */
export interface RoutedRenderer {
  /**
   * Renders a model as nginx.conf and a routing table.
   *
   * @param keep - the names of the settings classes in the running nginx.conf; a limited number of them stay in the
   * result even if no route uses them
   * @param entered - the names in `keep` that the running routing table still refers to; the limit does not apply to
   * these. If no route of `model` uses a class, nothing is kept.
   */
  render(
    model: Model,
    paths?: Partial<ConfigPaths>,
    keep?: readonly string[],
    entered?: readonly string[],
  ): RoutedConfig
}

/** Creates a renderer with a cache. A server that is the same object as in the previous model is not rendered again. */
export function createRoutedRenderer(): RoutedRenderer {
  let routing: RoutingContext | undefined
  const selectClassesToKeep = createSettingsClassKeeper()
  return {
    render: (model, paths = {}, keep = [], inRoutingTable = []) => {
      routing = createRoutingContext(model, { ...defaultConfigPaths, ...withoutUndefined(paths) }, routing)
      const baseConfig = renderBaseConfig(routing)
      const { hash, routingTable, hostPlans, usedSettingsClasses } = baseConfig
      // If no class is in use, the configuration has no router, so there is no server to keep old classes in.
      const retainedClasses =
        usedSettingsClasses.size === 0
          ? []
          : selectClassesToKeep(usedSettingsClasses, { inNginxConf: keep, inRoutingTable }, routing.render)
      const all = [...usedSettingsClasses.values(), ...retainedClasses]
      const rendered = all.map(({ name }) => name).sort()
      return {
        tree: renderCompleteConfig(baseConfig, all),
        frame: hash,
        classes: [...usedSettingsClasses.keys()].sort(),
        rendered,
        table: routingTable,
        hosts: hostPlans,
      }
    },
  }
}

/**
 * Renders one model with dynamic routing, without a cache. The result needs the Lua code of ingress-ts; for files that
 * stock nginx can serve, use `generateNginx`.
 */
export function renderRouted(model: Model, paths: Partial<ConfigPaths> = {}): RoutedConfig {
  return createRoutedRenderer().render(model, paths)
}

/**
 * Reads the hash of the base configuration (`frame`, everything except the settings classes) and the names of the
 * settings classes from the text of an nginx.conf. Returns `undefined` if the text was not rendered with dynamic
 * routing.
 */
export function readFrame(text: string): { readonly frame: string; readonly classes: readonly string[] } | undefined {
  // The renderer writes this comment into nginx.conf to record the hash.
  const hash = /^# routes are data, frame ([0-9a-f]+)$/m.exec(text)?.[1]
  if (hash === undefined) return undefined
  const classes = [...text.matchAll(/^ *location (@class-[0-9a-f]+) \{$/gm)].map(([, name = '']) => name)
  return { frame: hash, classes: [...new Set(classes)].sort() }
}
