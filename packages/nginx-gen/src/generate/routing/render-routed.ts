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
import type { HostPlan } from './hosts/plan-hosts.ts'
import { createRoutingContext } from './routing.ts'
import type { RouteTable } from './table/table.ts'

/** An nginx.conf with dynamic routing, and the routing table that its Lua router reads. */
export interface RoutedConfig {
  readonly tree: ConfigTree
  /** The hash of the configuration without its settings classes. If it changes, nginx must be reloaded. */
  readonly frame: string
  /** The sorted names of the settings classes that the routes use. */
  readonly classes: readonly string[]
  readonly table: RouteTable
  readonly hosts: readonly HostPlan[]
}

/**
 * Renders one model with dynamic routing. The result needs the Lua code of ingress-ts; for files that stock
 * nginx can serve, use `generateNginx`.
 */
export function renderRouted(model: Model, paths: Partial<ConfigPaths> = {}): RoutedConfig {
  const baseConfig = renderBaseConfig(
    createRoutingContext(model, { ...defaultConfigPaths, ...withoutUndefined(paths) }, undefined),
  )
  const { hash, routingTable, hostPlans, usedSettingsClasses } = baseConfig
  return {
    tree: renderCompleteConfig(baseConfig, [...usedSettingsClasses.values()]),
    frame: hash,
    classes: [...usedSettingsClasses.keys()].sort(),
    table: routingTable,
    hosts: hostPlans,
  }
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
