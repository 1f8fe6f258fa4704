// Evaluates the ES module that the `-extension` flag names, which defines custom plugins and is reloaded with the
// Corefile. Node never frees a module that `import()` has loaded, so every changed version would leak. A module whose
// only module syntax is `export default` is therefore compiled as a function body, which is garbage-collected once its
// plugins are unused. Any other module falls back to `import()`.

import { stripTypeScriptTypes } from 'node:module'
import { resolve } from 'node:path'
import type { TimerOptions } from 'node:timers'
import { setTimeout as sleepWithOptions } from 'node:timers/promises'
import { promisify } from 'node:util'
import { compileFunction, runInNewContext } from 'node:vm'
import {
  importDefault,
  isTypeScriptFile,
  withLoadDeadline,
  withoutExperimentalWarning,
} from '@kubewire/daemon-kit/internal'

/** A module that is loading or has loaded. */
export interface EvaluatedModule {
  /** The module's default export. Rejects if the module throws, or has not finished loading by the deadline. */
  readonly defaultExport: Promise<unknown>
  /**
   * Cancels the timers that the module started with `setTimeout` and `setInterval`. Has no effect on a module that was
   * loaded with `import()`.
   */
  close(): void
}

type Timers = Record<'setTimeout' | 'setInterval' | 'clearTimeout' | 'clearInterval', unknown>
/** A module that was compiled as a function. Calling it runs the module, which stores its export in `exported`. */
type CompiledModule = (exported: { default?: unknown }) => Promise<void>

/**
 * Starts evaluating `text`, the contents of `file`. `hash` identifies this version of the file, so that `import()` does
 * not return an older one from its cache.
 */
export function evaluateModule(file: string, text: string, hash: string, deadlineMs: number): EvaluatedModule {
  const { timers, close } = createTrackedTimers()
  const run = async (): Promise<unknown> => {
    const body = compileBody(file, isTypeScriptFile(file) ? stripTypes(text) : text, timers)
    if (body === undefined) return importDefault(file, hash)
    const exported: { default?: unknown } = {}
    // `runInNewContext` is used for its timeout, which interrupts a synchronous infinite loop. A timer cannot.
    await runInNewContext('body(exported)', { body, exported }, { timeout: deadlineMs })
    return exported.default
  }
  return { defaultExport: withLoadDeadline(run, deadlineMs), close }
}

/** Replaces types with spaces, so that positions stay. Returns an empty string for an error, which `import()` reports. */
function stripTypes(text: string): string {
  try {
    return withoutExperimentalWarning(() => stripTypeScriptTypes(text))
  } catch {
    return ''
  }
}

/**
 * Compiles the module as a function body. Returns `undefined` if it needs `import()`: its default export is missing or
 * a named declaration, it has other module syntax, or it has a syntax error that `import()` reports better.
 */
function compileBody(file: string, text: string, timers: Timers): CompiledModule | undefined {
  // Matches `export default`, except before a named function or class, whose name the rest of the module may use.
  const exportDefault = /^[ \t]*export[ \t]+default\b(?!\s+(?:async\s+)?(?:function\s*\*?|class)\s*[\w$])/m
  const hasOneDefaultExport = text.match(/\bexport\s+default\b/g)?.length === 1 && exportDefault.test(text)
  const hasDynamicImport = /\bimport\s*\(/.test(text)
  if (!hasOneDefaultExport || hasDynamicImport) return undefined
  // The semicolon ends the preceding statement, as `export` did.
  const body = text.replace(exportDefault, ';__exported.default =')
  try {
    const source = `return async function (__exported) { 'use strict'; ${body}\n}`
    // The parameters of this outer function shadow the global timer functions inside the module.
    const bindTimers = compileFunction(source, Object.keys(timers), { filename: resolve(file) })
    return bindTimers(...Object.values(timers)) as CompiledModule
  } catch {
    // Static imports and named exports are syntax errors in a function body, so they end up here too.
    return undefined
  }
}

/**
 * Returns replacements for the global timer functions that track the module's timers, so that `close` can cancel them.
 */
function createTrackedTimers(): { readonly timers: Timers; close(): void } {
  const pending = new Set<NodeJS.Timeout>()
  let isClosed = false
  const clear = (timer: NodeJS.Timeout): void => {
    pending.delete(timer)
    clearTimeout(timer)
  }
  const withTracking =
    (start: typeof setInterval) =>
    (callback: (...args: unknown[]) => void, delayMs?: number, ...args: unknown[]): NodeJS.Timeout => {
      const timer = start(() => {
        // A timeout fires only once. An interval stays pending until it is cleared.
        if (start !== setInterval) pending.delete(timer)
        callback(...args)
      }, delayMs)
      pending.add(timer)
      // Code of a closed module may still run, but must not start new timers.
      if (isClosed) clear(timer)
      return timer
    }
  const startTimeout = withTracking(setTimeout)
  const sleep = (delayMs?: number, value?: unknown, options?: TimerOptions): Promise<unknown> =>
    // Only Node's own function knows `signal` and `ref`. Its timer is not tracked.
    options === undefined
      ? new Promise((done) => startTimeout(done, delayMs, value))
      : sleepWithOptions(delayMs, value, options)
  return {
    timers: {
      // Otherwise `promisify(setTimeout)` would pass the delay as the callback.
      setTimeout: Object.assign(startTimeout, { [promisify.custom]: sleep }),
      setInterval: withTracking(setInterval),
      clearTimeout: clear,
      clearInterval: clear,
    },
    close() {
      isClosed = true
      for (const timer of pending) clear(timer)
    },
  }
}
