// The built-in plugins with those from outside, in running order.

import type { AnyPluginDefinition } from '../chain/plugin.ts'
import { pluginRegistry } from '../plugins/registry.ts'

/** Throws when a name is taken or a place is unknown. Plugins with the same place keep their order. */
export function orderPlugins(extra: readonly AnyPluginDefinition[]): readonly AnyPluginDefinition[] {
  // An extension may be older than the built-in k8s_gateway, and then replaces it.
  const ordered = pluginRegistry.filter(({ name }) => name !== 'k8s_gateway' || !extra.some((own) => own.name === name))
  for (const plugin of extra) {
    const { name, before = 'cache' } = plugin
    if (plugin.args === undefined || typeof plugin.configure !== 'function')
      throw new Error(`expected plugin ${name} to be made with definePlugin`)
    if (name === 'import' || ordered.some((known) => known.name === name)) {
      throw new Error(`a plugin named ${name} already exists`)
    }
    const at = ordered.findIndex((known) => known.name === before)
    if (at < 0) throw new Error(`plugin ${name} cannot run before ${JSON.stringify(before)}: there is no such plugin`)
    ordered.splice(at, 0, plugin)
  }
  return ordered
}
