// Merges custom plugins into the built-in plugin order, for `serverPlans` and `createPlugins`.

import type { AnyPluginDefinition } from '../chain/plugin-definition.ts'
import { pluginRegistry } from '../plugins/registry.ts'

/**
 * Returns all plugins in chain order. Custom plugins with the same `before` keep their relative order. Throws if a name
 * is already used or `before` names an unknown plugin.
 */
export function orderPlugins(customPlugins: readonly AnyPluginDefinition[]): readonly AnyPluginDefinition[] {
  // k8s_gateway is the only built-in plugin that a custom plugin may replace. Users may have written their own before
  // it was built in, and those must keep working.
  const replacesGateway = customPlugins.some(({ name }) => name === 'k8s_gateway')
  const ordered = pluginRegistry.filter(({ name }) => !(replacesGateway && name === 'k8s_gateway'))
  for (const plugin of customPlugins) {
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
