// Model → configuration in which hosts are data: the second enclosure of the same settings. The tree holds what nginx
// alone can do: the global part, one server for all routed hosts, a named location for each class of settings, and the
// servers of hosts that cannot be routed. Everything else is the table.

import { definedOptions } from '@kubewire/kube-model/internal'
import type { ConfigTree } from '../../language/syntax/node.ts'
import type { Model } from '../../read/model/model.ts'
import { type ConfigPaths, defaultConfigPaths } from '../nginx-conf/paths.ts'
import { renderFrame, withClasses } from './frame.ts'
import { createClassKeeper } from './kept-classes.ts'
import type { HostPlan } from './plan-hosts.ts'
import { type Routing, routingOf } from './routing.ts'
import type { RouteTable } from './table.ts'

/** A configuration with its table. */
export interface RoutedConfig {
  readonly tree: ConfigTree
  /** Hash of the configuration without its classes: another one needs a reload. */
  readonly frame: string
  /** Names of the classes that routes enter, sorted. */
  readonly classes: readonly string[]
  /** Names of all classes in the tree: those, and some that are kept for routes to come. */
  readonly rendered: readonly string[]
  readonly table: RouteTable
  readonly hosts: readonly HostPlan[]
}

/** Renders one model after the other. */
export interface RoutedRenderer {
  /**
   * @param keep - classes that nginx has; those that no route enters any more stay, up to some number
   * @param entered - those of them that its routes use; they always stay
   */
  render(
    model: Model,
    paths?: Partial<ConfigPaths>,
    keep?: readonly string[],
    entered?: readonly string[],
  ): RoutedConfig
}

/** Creates a renderer that keeps what it rendered for servers that are the same objects as in the model before. */
export function createRoutedRenderer(): RoutedRenderer {
  let routing: Routing | undefined
  const keeper = createClassKeeper()
  return {
    render: (model, paths = {}, keep = [], entered = []) => {
      routing = routingOf(model, { ...defaultConfigPaths, ...definedOptions(paths) }, routing)
      const frame = renderFrame(routing)
      const { hash, table, hosts, used } = frame
      const kept = used.size === 0 ? [] : keeper(used, { all: keep, entered }, routing.render)
      const all = [...used.values(), ...kept]
      const rendered = all.map(({ name }) => name).sort()
      return { tree: withClasses(frame, all), frame: hash, classes: [...used.keys()].sort(), rendered, table, hosts }
    },
  }
}

/** Renders a model by itself. */
export function renderRouted(model: Model, paths: Partial<ConfigPaths> = {}): RoutedConfig {
  return createRoutedRenderer().render(model, paths)
}

/** The frame and the classes of a text that this renderer made; `undefined` for another text. */
export function readFrame(text: string): { readonly frame: string; readonly classes: readonly string[] } | undefined {
  const frame = /^# routes are data, frame ([0-9a-f]+)$/m.exec(text)?.[1]
  if (frame === undefined) return undefined
  const classes = [...text.matchAll(/^ *location (@class-[0-9a-f]+) \{$/gm)].map(([, name = '']) => name)
  return { frame, classes: [...new Set(classes)].sort() }
}
