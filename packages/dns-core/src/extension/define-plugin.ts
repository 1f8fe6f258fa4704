// The public API for custom plugins. `definePlugin` adapts a `PluginSpec` to the larger interface of the built-in
// plugins, and turns the plugin's exceptions into errors that name it. The built-in `k8s_gateway` uses this API too.

import { expectSynchronous, messageOf } from '@kubewire/kube-model/internal'
import { anyArguments } from '../chain/arity.ts'
import type { Context, Plugin } from '../chain/plugin.ts'
import type { Arity, ConfigureInput, PluginDefinition, PropertySpec } from '../chain/plugin-definition.ts'
import type { Ports } from '../chain/ports.ts'
import type { BlockFacts } from '../corefile/directive.ts'
import type { WatchedResource } from '../kube/cluster-view.ts'
import { type Eventually, failed, type Outcome } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { rcode } from '../message/record-types.ts'
import { guardHandle } from './guard-handle.ts'
import { createOwnTimers } from './own-timers.ts'
import { createClusterReader, NotSyncedError, type PluginCluster } from './plugin-cluster.ts'
import { type PluginWatch, resourcesOf, unknownWatchKeys } from './watched-kinds.ts'

/** A plugin as its author writes it. `C` is what `configure` returns and `create` receives. */
export interface PluginSpec<C> {
  /** The directive that enables the plugin in a server block. */
  readonly name: string
  /** The plugin that this one precedes. With the default, `cache`, it sees every query that the `acl` plugin allows. */
  readonly before?: string
  /** One sentence about what it does. */
  readonly summary?: string
  /** Its arguments as documentation shows them, such as `ZONE...`. */
  readonly syntax?: string
  /** How many arguments the directive takes. The default is any number. */
  readonly args?: Arity
  /** The properties allowed in the directive's block. Without this, any line is allowed. */
  readonly properties?: { readonly [name: string]: Arity & Partial<PropertySpec> }
  /** Reads the directives of one server block. To reject the Corefile, call `input.fail` or throw. */
  configure?(input: ConfigureInput): C
  /** The Kubernetes resource kinds that it reads through `ports.cluster` in `create`. Only these are watched. */
  readonly watch?: readonly PluginWatch[] | ((config: C) => readonly PluginWatch[])
  /** Another cluster to read. The default is that of the `kubernetes` plugin, or else the one that the server runs in. */
  kubeconfig?(config: C): { readonly file: string; readonly context?: string } | undefined
  /** Starts the plugin for one server block. It is called again at each reload. */
  create(config: C, ports: PluginPorts & { readonly cluster: PluginCluster }, block: BlockFacts): PluginHandler
}

/**
 * The I/O functions that a plugin receives ("ports" does not mean network ports). A plugin that does no other I/O works
 * the same in the daemon, in tests and in the CLI.
 */
export type PluginPorts = Pick<
  Ports,
  'nowMs' | 'random' | 'log' | 'schedule' | 'readFile' | 'fileStamp' | 'resolveHost'
>

/** What a plugin can do while it handles a query: call the later plugins, or resolve another name. */
export type PluginContext = Pick<Context, 'next' | 'lookup' | 'metadata'>

/**
 * A running plugin. Two optional methods let the server resend stored responses without calling `handle`. `ignores`
 * reports that the plugin passes a query on unchanged. `treatsAlike` reports that it handles all names below a suffix
 * in the same way.
 */
export interface PluginHandler extends Pick<Plugin, 'isReady' | 'close' | 'ignores' | 'treatsAlike'> {
  /**
   * Answers a query or passes it on. The client gets SERVFAIL if it throws, returns an invalid result or takes over
   * 5 s. That deadline is extended, up to five times, while it waits for `context.next` or `context.lookup`.
   */
  handle(query: Query, context: PluginContext): Eventually<Outcome>
}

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
  const { name, before = 'cache', summary = '', syntax = '', args = anyArguments, properties } = spec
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
        const config = expectSynchronous(spec.configure?.(input), 'configure') as C
        // Called only to validate these members, so that a mistake in them is reported as a Corefile problem.
        watchedResources(spec, config)
        expectSynchronous(spec.kubeconfig?.(config), 'kubeconfig')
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

function watchedResources<C>(spec: PluginSpec<C>, config: C): readonly WatchedResource[] {
  return resourcesOf(watchOption(spec, config))
}

function watchOption<C>({ watch = [] }: PluginSpec<C>, config: C): readonly PluginWatch[] {
  return typeof watch === 'function' ? expectSynchronous(watch(config), 'watch') : watch
}

/** Creates the plugin for one server block, with its own timers and watches. An exception becomes its `startError`. */
function startPlugin<C>(spec: PluginSpec<C>, config: C, ports: Ports, block: BlockFacts): Plugin {
  const { name } = spec
  const timers = createOwnTimers(ports, (cause) =>
    ports.log('error', `plugin/${name}: a timer failed: ${messageOf(cause)}`),
  )
  const resources = watchedResources(spec, config)
  for (const key of unknownWatchKeys(watchOption(spec, config)))
    ports.log(
      'warning',
      `plugin/${name}: ignoring the unknown key ${key} in watch; it takes namespace and labelSelector`,
    )
  // `reader` stores the watched objects, and `reader.cluster` is the plugin's view of them.
  const reader = createClusterReader(resources, (where, cause) =>
    ports.log('error', `plugin/${name}: failed to index ${where}, ignoring it: ${messageOf(cause)}`),
  )
  let plugin: Plugin | undefined
  const close = (): void => {
    plugin?.close?.()
    timers.close()
    reader.close()
  }
  try {
    const pluginPorts = { ...ports, schedule: timers.schedule, cluster: reader.cluster }
    plugin = guardHandler(name, expectSynchronous(spec.create(config, pluginPorts, block), 'create'), ports)
    reader.start((resource, sink) => {
      if (ports.watchObjects === undefined) throw new Error('this server cannot watch objects for plugins')
      return ports.watchObjects(resource, sink, { name, block })
    })
    if (resources.length === 0) return { ...plugin, close }
    const isReady = (): boolean => reader.hasSynced() && (plugin?.isReady?.() ?? true)
    // `inputs` notifies the server when the objects change, which may outdate the plugin's earlier answers.
    return { ...plugin, inputs: reader, isReady, close }
  } catch (cause) {
    close()
    return { startError: messageOf(cause), handle: () => failed(rcode.SERVFAIL, `plugin/${name}: ${messageOf(cause)}`) }
  }
}

/** Wraps the methods of a handler, so that their exceptions and invalid results are attributed to the plugin. */
function guardHandler(name: string, handler: PluginHandler, ports: Ports): Plugin {
  if (typeof handler?.handle !== 'function')
    throw new Error('expected create to return an object with a handle function')
  const onError = (cause: unknown): Outcome => {
    // Reading objects before their initial list has arrived is expected at startup, and only fails the query.
    if (cause instanceof NotSyncedError) return failed(rcode.SERVFAIL, `plugin/${name}: ${cause.message}`)
    throw new Error(`plugin/${name}: ${messageOf(cause)}`, { cause })
  }
  const logError = (cause: unknown): void => ports.log('error', `plugin/${name}: ${messageOf(cause)}`)
  /** Wraps a synchronous method. Any result but `true`, even a promise, becomes false, and errors are logged. */
  const safePredicate =
    <A extends unknown[]>(method: (...args: A) => unknown) =>
    (...args: A): boolean => {
      try {
        const result = method.apply(handler, args)
        if (result instanceof Promise) result.catch(logError)
        return result === true
      } catch (cause) {
        logError(cause)
        return false
      }
    }
  const { isReady, close, ignores, treatsAlike } = handler
  return {
    handle: guardHandle(
      (query, context) => handler.handle(query, context),
      ports,
      onError,
      // While too many calls of `handle` hang, the guard refuses new queries, except those that the plugin ignores.
      ignores && safePredicate(ignores),
    ),
    ...(isReady && { isReady: safePredicate(isReady) }),
    // `close` has no result. It is wrapped only so that its exceptions are logged.
    ...(close && { close: safePredicate(close) }),
    ...(ignores && { ignores: safePredicate(ignores) }),
    ...(treatsAlike && { treatsAlike: safePredicate(treatsAlike) }),
  }
}
