// Composes the plugins of a server block into one function, which dns-server.ts calls for each query. The chain runs
// synchronously unless a plugin returns a promise. `explainQuery` traces it through a `ChainObserver`.

import { type Eventually, failed, type Outcome } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { rcode } from '../message/record-types.ts'
import type { Context, Plugin } from './plugin.ts'

/** A plugin with the name it has in the Corefile. */
export interface NamedPlugin {
  readonly name: string
  readonly plugin: Plugin
}

/** The caller's part of a plugin's `Context`. The chain adds `next` and `hasNext`. */
export type ChainContext = Omit<Context, 'next' | 'hasNext'> & { readonly observe?: ChainObserver | undefined }

/** Is notified before each plugin is called, and when that plugin returns an outcome. */
export interface ChainObserver {
  enter(name: string, query: Query): void
  leave(name: string, outcome: Outcome): void
  /** Called when an exception ends the chain. `leave` is then not called for the plugins that were running. */
  abort?(cause: unknown): void
}

/** The plugins of a block as one function. */
export type PluginChain = (query: Query, context: ChainContext) => Eventually<Outcome>

/** Composes plugins in the given order, skipping those without `handle`. */
export function composeChain(plugins: readonly NamedPlugin[]): PluginChain {
  const handlers = plugins.filter(({ plugin }) => plugin.handle !== undefined)
  const runFrom = (index: number, query: Query, context: ChainContext): Eventually<Outcome> => {
    const handler = handlers[index]
    if (handler === undefined)
      return failed(rcode.SERVFAIL, `plugin/${handlers.at(-1)?.name ?? 'server'}: no next plugin found`)
    context.observe?.enter(handler.name, query)
    // Implements `context.next`. Later plugins may return records in wire format only if this plugin can handle them.
    const callLaterPlugins = (nextQuery: Query): Eventually<Outcome> =>
      runFrom(index + 1, nextQuery, handler.plugin.acceptsEncoded ? context : withoutEncoded(context))
    const { lookup, server, metadata, answeredBy, acceptsEncoded = false } = context
    const pluginContext: Context = {
      next: callLaterPlugins,
      hasNext: index + 1 < handlers.length,
      acceptsEncoded,
      isObserved: context.observe !== undefined,
      lookup,
      server,
      metadata,
      answeredBy,
    }
    const outcome = handler.plugin.handle?.(query, pluginContext) ?? failed(rcode.SERVFAIL)
    if (!(outcome instanceof Promise)) return afterPlugin(index, query, context, outcome)
    // Every `then` costs memory while a forwarded query waits. A wrapper plugin only passes on the outcome of later
    // plugins, which `afterPlugin` has already handled, so it needs no `then` unless an observer must be notified.
    if (handler.plugin.isWrapper && context.observe === undefined) return outcome
    return outcome.then((value) => afterPlugin(index, query, context, value))
  }
  // Handles the outcome of a plugin. The outcome `next` continues with the following plugin.
  const afterPlugin = (index: number, query: Query, context: ChainContext, outcome: Outcome): Eventually<Outcome> => {
    const { name } = handlers[index] as NamedPlugin
    context.observe?.leave(name, outcome)
    if (outcome.kind === 'next') return runFrom(index + 1, query, context)
    // The innermost plugin returns first, so it is the one recorded as having answered.
    if (context.answeredBy.plugin === '') context.answeredBy.plugin = name
    return outcome
  }
  return (query, context) => runFrom(0, query, context)
}

/** Returns a context in which plugins must return decoded records. */
function withoutEncoded(context: ChainContext): ChainContext {
  return context.acceptsEncoded ? { ...context, acceptsEncoded: false } : context
}

/** Reports whether any of the plugins handles queries. */
export function handlesQueries(plugins: readonly NamedPlugin[]): boolean {
  return plugins.some(({ plugin }) => plugin.handle !== undefined)
}
