// The public API for custom plugins. `definePlugin` validates a `PluginSpec`, and adapts it to `PluginDefinition`, the
// larger interface of the built-in plugins. The built-in `k8s_gateway` uses this API too.

import type { Arity, PluginDefinition } from '../chain/plugin-definition.ts'
import { type PluginSpec, watchedResources } from './plugin-spec.ts'
import { messageOf, startPlugin } from './start-plugin.ts'

/**
 * Defines a custom plugin. Pass the result in the `plugins` option of `createResolver`, `queryDns` or `serverPlans`, or
 * use it in an extension file. The plugin runs in each server block that has a directive with its name.
 *
 * @throws Error if the name is invalid or `create` is missing
 * @example
 * ```ts
 * import { definePlugin, pluginKit as dns } from '@kubewire/dns-core'
 *
 * const mail = definePlugin({
 *   name: 'mail',
 *   create: () => ({
 *     handle({ name, type }) {
 *       if (type !== dns.rrType.MX) return dns.next
 *       return dns.reply({ answers: [{ name, type: 'MX', ttl: 30, data: { exchange: 'mail.example.org' } }] })
 *     },
 *   }),
 * })
 * ```
 */
export function definePlugin<C = undefined>(spec: PluginSpec<C>): PluginDefinition<C> {
  if (typeof spec !== 'object' || spec === null)
    throw new Error('expected an object such as { name, create } as the argument of definePlugin')
  const { name, before = 'cache', summary = '', syntax = '', args = anyArity, properties } = spec
  if (typeof name !== 'string' || !/^[a-z][a-z0-9_-]*$/i.test(name)) {
    throw new Error(`expected a plugin name of letters, digits, "_" and "-", got ${JSON.stringify(name)}`)
  }
  if (typeof spec.create !== 'function')
    throw new Error(
      `expected a create function in plugin ${name}, such as create: () => ({ handle(query, context) { … } })`,
    )
  const propertySpecs = Object.entries(properties ?? {}).map(([key, property]) => [
    key,
    { syntax: '', summary: '', ...property },
  ])
  return {
    name,
    before,
    summary,
    syntax,
    args,
    properties: properties && Object.fromEntries(propertySpecs),
    configure(input) {
      try {
        const config = spec.configure?.(input) as C
        // Called only to validate `watch`, so that a mistake in it is reported as a Corefile problem.
        watchedResources(spec, config)
        return config
      } catch (cause) {
        input.failPlain(messageOf(cause))
        // The Corefile is rejected, so this configuration is never used.
        return undefined as C
      }
    },
    // The API server that the plugin needs: `undefined` for none, and `{}` for the default one.
    connection(config) {
      const kubeconfig = spec.kubeconfig?.(config)
      if (watchedResources(spec, config).length === 0) return undefined
      return kubeconfig ? { kubeconfig } : {}
    },
    create: (config, ports, block) => startPlugin(spec, config, ports, block),
  }
}

const anyArity: Arity = { min: 0, max: Number.POSITIVE_INFINITY }
