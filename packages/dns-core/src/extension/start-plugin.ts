// Starts a custom DNS plugin in one server block, for define-plugin.ts. The plugin gets its own timers and watches,
// which end when it is closed. Its methods are wrapped, so that their exceptions become errors that name the plugin.
// `Ports` is the server's interface for I/O, such as logs and timers.

import type { Plugin } from '../chain/plugin.ts'
import type { Ports } from '../chain/ports.ts'
import type { BlockFacts } from '../corefile/directive.ts'
import { failOutcome, type Outcome } from '../message/outcome.ts'
import { rcode } from '../message/record-types.ts'
import { guardHandle } from './guard-handle.ts'
import { createPluginTimers } from './own-timers.ts'
import { createPluginObjectStore, NotSyncedError } from './plugin-cluster.ts'
import { type PluginHandler, type PluginSpec, resolveWatchOption, watchedResources } from './plugin-spec.ts'
import { unknownWatchKeys } from './watched-kinds.ts'

/** Creates the plugin for one server block, with its own timers and watches. An exception becomes its `startError`. */
export function startPlugin<C>(spec: PluginSpec<C>, config: C, ports: Ports, block: BlockFacts): Plugin {
  const { name } = spec
  const timers = createPluginTimers(ports, (cause) =>
    ports.log('error', `plugin/${name}: a timer failed: ${messageOf(cause)}`),
  )
  const resources = watchedResources(spec, config)
  for (const key of unknownWatchKeys(resolveWatchOption(spec, config)))
    ports.log(
      'warning',
      `plugin/${name}: ignoring the unknown key ${key} in watch; it takes namespace and labelSelector`,
    )
  const objectStore = createPluginObjectStore(resources, (objectLabel, cause) =>
    ports.log('error', `plugin/${name}: failed to index ${objectLabel}, ignoring it: ${messageOf(cause)}`),
  )
  let plugin: Plugin | undefined
  const close = (): void => {
    plugin?.close?.()
    timers.close()
    objectStore.close()
  }
  try {
    const pluginPorts = { ...ports, schedule: timers.schedule, cluster: objectStore.cluster }
    plugin = guardPluginMethods(name, spec.create(config, pluginPorts, block), ports)
    objectStore.start((resource, sink) => {
      if (ports.watchObjects === undefined) throw new Error('this server cannot watch objects for plugins')
      return ports.watchObjects(resource, sink, { name, block })
    })
    if (resources.length === 0) return { ...plugin, close }
    const isReady = (): boolean => objectStore.hasSynced() && (plugin?.isReady?.() ?? true)
    // `inputs` notifies the server when the objects change, which may outdate the plugin's earlier answers.
    return { ...plugin, inputs: objectStore, isReady, close }
  } catch (cause) {
    close()
    return {
      startError: messageOf(cause),
      handle: () => failOutcome(rcode.SERVFAIL, `plugin/${name}: ${messageOf(cause)}`),
    }
  }
}

/** Wraps the methods of a handler, so that their exceptions and invalid results are attributed to the plugin. */
function guardPluginMethods(name: string, handler: PluginHandler, ports: Ports): Plugin {
  if (typeof handler?.handle !== 'function')
    throw new Error('expected create to return an object with a handle function')
  const onError = (cause: unknown): Outcome => {
    // Reading objects before their initial list has arrived is expected at startup, and only fails the query.
    if (cause instanceof NotSyncedError) return failOutcome(rcode.SERVFAIL, `plugin/${name}: ${cause.message}`)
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

export function messageOf(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause)
}
