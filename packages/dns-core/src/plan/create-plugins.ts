// Turns the default export of an extension file (a JavaScript module with custom plugins) into plugin definitions. The
// daemon and the CLI call it after importing the file.

import { expectSynchronous } from '@kubewire/kube-model/internal'
import type { PluginDefinition } from '../chain/plugin-definition.ts'
import { pluginKit } from '../extension/plugin-kit.ts'
import { orderPlugins } from './order-plugins.ts'

/**
 * Returns the plugins of an extension file. `extension` is the file's default export: a function that takes `pluginKit`
 * (`definePlugin` and helpers for writing plugins) and returns a plugin or a list of plugins.
 *
 * @throws Error if the export or its plugins are invalid
 */
export function createPlugins(extension: unknown): readonly PluginDefinition<unknown>[] {
  const example = 'export default ({ definePlugin }) => definePlugin({ name, create })'
  if (typeof extension !== 'function') {
    const found = extension === undefined ? 'no default export' : `a value of type ${typeof extension}`
    throw new Error(`expected a function of the plugin kit as the default export, found ${found}; write: ${example}`)
  }
  const result: unknown = extension(pluginKit)
  const plugins = [result].flat() as PluginDefinition<unknown>[]
  expectSynchronous(result, 'the default export', plugins)
  // A result of `definePlugin` is recognized by two members: `before`, the name of the plugin that it precedes in the
  // plugin chain, and `configure`, which parses its Corefile directive.
  if (!plugins.every((plugin) => typeof plugin?.before === 'string' && typeof plugin.configure === 'function')) {
    const found = result === undefined ? 'nothing' : 'another value'
    throw new Error(
      `expected the default export to return the result of definePlugin, or a list of them, but it returns ${found}; write: ${example}`,
    )
  }
  // Called only for its validation: it throws if a name is already used, or `before` names an unknown plugin.
  orderPlugins(plugins)
  return plugins
}
