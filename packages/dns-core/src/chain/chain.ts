// Composes the plugins of one server block. Synchronous as long as no plugin waits; an observer sees every step, which
// is what `explain` is made of.

import { type Eventually, failed, type Outcome } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { rcode } from '../message/record-types.ts'
import type { Context, Plugin } from './plugin.ts'

/** A plugin with the name it has in the Corefile. */
export interface NamedPlugin {
  readonly name: string
  readonly plugin: Plugin
}

/** What a call brings along: everything of `Context` but the way on. */
export type ChainContext = Omit<Context, 'next' | 'hasNext'> & { readonly observe?: ChainObserver | undefined }

/** Told before a plugin is asked and after it said something, its own part first. */
export interface ChainObserver {
  enter(name: string, query: Query): void
  leave(name: string, outcome: Outcome): void
  /** An exception has ended the chain, so the plugins that are running do not leave. */
  abort?(cause: unknown): void
}

/** The plugins of a block as one function. */
export type Chain = (query: Query, context: ChainContext) => Eventually<Outcome>

/** Composes plugins in the order given; those without `handle` are left out. */
export function composeChain(plugins: readonly NamedPlugin[]): Chain {
  const steps = plugins.filter(({ plugin }) => plugin.handle !== undefined)
  const run = (index: number, query: Query, context: ChainContext): Eventually<Outcome> => {
    const step = steps[index]
    if (step === undefined)
      return failed(rcode.SERVFAIL, `plugin/${steps.at(-1)?.name ?? 'server'}: no next plugin found`)
    context.observe?.enter(step.name, query)
    const asNext = (changed: Query): Eventually<Outcome> =>
      run(index + 1, changed, step.plugin.acceptsEncoded ? context : withoutEncoded(context))
    const { lookup, server, metadata, answeredBy, acceptsEncoded = false } = context
    const inner: Context = {
      next: asNext,
      hasNext: index + 1 < steps.length,
      acceptsEncoded,
      isObserved: context.observe !== undefined,
      lookup,
      server,
      metadata,
      answeredBy,
    }
    const outcome = step.plugin.handle?.(query, inner) ?? failed(rcode.SERVFAIL)
    // Each promise is memory that a forwarded query holds while it waits, so none is added where nothing is left to do.
    if (!(outcome instanceof Promise)) return leave(index, query, context, outcome)
    if (step.plugin.isWrapper && context.observe === undefined) return outcome
    return outcome.then((value) => leave(index, query, context, value))
  }
  const leave = (index: number, query: Query, context: ChainContext, outcome: Outcome): Eventually<Outcome> => {
    const { name } = steps[index] as NamedPlugin
    context.observe?.leave(name, outcome)
    if (outcome.kind === 'next') return run(index + 1, query, context)
    if (context.answeredBy.plugin === '') context.answeredBy.plugin = name
    return outcome
  }
  return (query, context) => run(0, query, context)
}

function withoutEncoded(context: ChainContext): ChainContext {
  return context.acceptsEncoded ? { ...context, acceptsEncoded: false } : context
}

/** Whether any plugin of the list answers questions at all. */
export function answersQuestions(plugins: readonly NamedPlugin[]): boolean {
  return plugins.some(({ plugin }) => plugin.handle !== undefined)
}
