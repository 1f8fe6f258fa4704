// Composes the plugins of a Corefile server block into one function, which the server calls for each query. The chain
// runs synchronously unless a plugin returns a promise, so its result is `Eventually<Outcome>`: a value or a promise.
//
// A plugin can pass a query on in two ways. It returns the outcome `next` if it has nothing more to do, or it calls
// `context.next` to get the outcome of the later plugins, which it may then edit.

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

/** Traces a query, as `dns explain` does. It is notified before each plugin runs, and when that plugin returns. */
export interface ChainObserver {
  enter(name: string, query: Query): void
  leave(name: string, outcome: Outcome): void
  /** Reports that an exception ended the chain. The chain itself calls neither this nor `leave` in that case. */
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
    // Implements `context.next`. Later plugins may return "encoded" records, which are still in DNS wire format, only
    // if this plugin can handle them.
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
    // A plugin with `isWrapper` always calls `context.next` and returns that outcome, possibly edited. `afterPlugin`
    // has then already run for the plugin that answered, and only an observer needs it to run again. Omitting the
    // `then` saves memory while a forwarded query waits.
    if (handler.plugin.isWrapper && context.observe === undefined) return outcome
    return outcome.then((value) => afterPlugin(index, query, context, value))
  }
  // Handles the outcome of a plugin. The outcome `next` continues with the following plugin.
  const afterPlugin = (index: number, query: Query, context: ChainContext, outcome: Outcome): Eventually<Outcome> => {
    const { name } = handlers[index] as NamedPlugin
    context.observe?.leave(name, outcome)
    if (outcome.kind === 'next') return runFrom(index + 1, query, context)
    // Record only the first plugin to return. The plugins that reached it through `context.next` return after it.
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
