// Inserts the user's custom DNS plugins among the built-in ones. As in CoreDNS, a query passes through the plugins in
// one fixed order, regardless of their order in the Corefile.

import type { AnyPluginDefinition } from '../chain/plugin-definition.ts'
import { pluginRegistry } from '../plugins/registry.ts'

/**
 * Returns all plugins in the order in which they run. A custom plugin is inserted just ahead of the plugin that its
 * `before` names, by default `cache`. Those with the same `before` keep their relative order. Throws if a plugin was
 * not made with `definePlugin`, its name is taken, or `before` names neither a built-in nor an earlier custom plugin.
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
    // `import` is not a plugin, but the Corefile parser reserves the name for including files and snippets.
    if (name === 'import' || ordered.some((known) => known.name === name)) {
      throw new Error(`a plugin named ${name} already exists`)
    }
    const at = ordered.findIndex((known) => known.name === before)
    if (at < 0) throw new Error(`plugin ${name} cannot run before ${JSON.stringify(before)}: there is no such plugin`)
    ordered.splice(at, 0, plugin)
  }
  return ordered
}
