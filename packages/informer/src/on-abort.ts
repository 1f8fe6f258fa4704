// Shares one listener among the users of an `AbortSignal`. Node 20 warns of a leak at the eleventh listener.

interface SharedListener {
  readonly callbacks: Set<() => void>
  handleEvent(): void
}

const listeners = new WeakMap<AbortSignal, SharedListener>()

/** Calls `callback` when `signal` aborts, unless it already has. Returns a function that cancels this. */
export function onAbort(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (!signal) return () => {}
  const listener = listeners.get(signal) ?? createListener()
  listeners.set(signal, listener)
  if (listener.callbacks.size === 0) signal.addEventListener('abort', listener.handleEvent)
  listener.callbacks.add(callback)
  return () => {
    listener.callbacks.delete(callback)
    if (listener.callbacks.size === 0) signal.removeEventListener('abort', listener.handleEvent)
  }
}

function createListener(): SharedListener {
  const callbacks = new Set<() => void>()
  return {
    callbacks,
    handleEvent: () => {
      for (const callback of callbacks) callback()
    },
  }
}
