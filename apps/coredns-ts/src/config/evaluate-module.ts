// Runs an extension's module. Node never frees what `import()` has loaded, so a module whose only module syntax is
// `export default` runs as the body of a function instead, which is garbage once nothing uses its plugins.

import { realpathSync } from 'node:fs'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { compileFunction, runInNewContext } from 'node:vm'

/** A module that is loading or has loaded. */
export interface EvaluatedModule {
  /** Its default export. Rejects if the module fails, or has not finished by the deadline. */
  readonly value: Promise<unknown>
  /** Stops the timers that it started with `setTimeout` and `setInterval`, unless it had to be imported. */
  close(): void
}

type Timers = Record<'setTimeout' | 'setInterval' | 'clearTimeout' | 'clearInterval', unknown>
type Body = (exported: { default?: unknown }) => Promise<void>

/** `hash` tells the versions of one file apart. */
export function evaluateModule(file: string, text: string, hash: string, deadlineMs: number): EvaluatedModule {
  const { timers, close } = createTimers()
  const run = async (): Promise<unknown> => {
    const body = compileBody(file, text, timers)
    if (body === undefined) return importDefault(file, hash)
    const exported: { default?: unknown } = {}
    // The timeout ends a loop that never yields.
    await runInNewContext('body(exported)', { body, exported }, { timeout: deadlineMs })
    return exported.default
  }
  let deadline: NodeJS.Timeout | undefined
  const late = new Promise<never>((_resolve, reject) => {
    deadline = setTimeout(() => reject(new Error(`it did not finish loading within ${deadlineMs / 1000}s`)), deadlineMs)
  })
  return { value: Promise.race([run(), late]).finally(() => clearTimeout(deadline)), close }
}

/** Undefined for a module that only `import()` runs correctly, or reports correctly. */
function compileBody(file: string, text: string, timers: Timers): Body | undefined {
  const exportDefault = /^[ \t]*export[ \t]+default\b(?!\s+(?:async\s+)?(?:function\s*\*?|class)\s*[\w$])/m
  if (text.match(/\bexport\s+default\b/g)?.length !== 1 || !exportDefault.test(text) || /\bimport\s*\(/.test(text))
    return undefined
  const body = text.replace(exportDefault, ';__exported.default =')
  try {
    const source = `return async function (__exported) { 'use strict'; ${body}\n}`
    return compileFunction(source, Object.keys(timers), { filename: resolve(file) })(...Object.values(timers)) as Body
  } catch {
    return undefined
  }
}

async function importDefault(file: string, hash: string): Promise<unknown> {
  // Node keeps modules, and the targets of symbolic links, by URL. The kubelet updates a ConfigMap by moving a link.
  const url = pathToFileURL(realpathSync(file))
  url.searchParams.set('hash', hash)
  return ((await import(url.href)) as { readonly default?: unknown }).default
}

function createTimers(): { readonly timers: Timers; close(): void } {
  const pending = new Set<NodeJS.Timeout>()
  let isClosed = false
  const clear = (timer: NodeJS.Timeout): void => {
    pending.delete(timer)
    clearTimeout(timer)
  }
  const starter =
    (start: typeof setInterval) =>
    (callback: (...args: unknown[]) => void, delayMs?: number, ...args: unknown[]): NodeJS.Timeout => {
      const timer = start(() => {
        if (start !== setInterval) pending.delete(timer)
        callback(...args)
      }, delayMs)
      pending.add(timer)
      if (isClosed) clear(timer)
      return timer
    }
  return {
    timers: {
      setTimeout: starter(setTimeout),
      setInterval: starter(setInterval),
      clearTimeout: clear,
      clearInterval: clear,
    },
    close() {
      isClosed = true
      for (const timer of pending) clear(timer)
    },
  }
}
