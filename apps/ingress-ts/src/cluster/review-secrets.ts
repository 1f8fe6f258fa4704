// The Secrets of one admission review. Any client of the webhook chooses their names, so they are not added to the
// cache of referenced Secrets. They are read once, charged to the review's connection, and dropped with the review.

import { type ObjectCollection, type ObjectKey, objectKey, type Secret } from '@kubewire/kube-model'

export interface ReviewSecrets {
  /** `get` finds the Secrets that are cached, or that `readMissing` has read. Iteration yields only the latter. */
  readonly collection: ObjectCollection<Secret>
  /** Whether `get` was called for a Secret that must be read. */
  hasMissing(): boolean
  /**
   * Reads those Secrets for up to two seconds, and until `reserve` returns false. One that is
   * not read counts as missing, which causes a warning but rejects no Ingress.
   */
  readMissing(reserve: (bytes: number) => boolean): Promise<void>
}

export interface SecretSource {
  /** Returns what is known without a request, or `undefined` if the Secret must be read. */
  peek(namespace: string, name: string): { readonly secret: Secret | undefined } | undefined
  fetch(namespace: string, name: string): Promise<Secret | undefined>
}

/** Starts a review's next read. Returns `undefined` if it has no more. */
type StartRead = () => Promise<void> | undefined

const maxWaitMs = 2000
/** The limit on the concurrent reads of all reviews. The reads for served Ingresses have their own. */
const maxParallel = 16

/** Returns a function that creates the Secrets of a new review. */
export function createReviewSecrets({ peek, fetch }: SecretSource): () => ReviewSecrets {
  // The reviews take turns, so that none waits behind all the reads of another.
  const line = new Set<StartRead>()
  let runningCount = 0
  const startReads = (): void => {
    for (const startRead of line) {
      if (runningCount >= maxParallel) return
      line.delete(startRead)
      const read = startRead()
      if (read === undefined) continue
      line.add(startRead)
      runningCount++
      void read.then(() => {
        runningCount--
        startReads()
      })
    }
  }
  return () => {
    const found = new Map<ObjectKey, Secret>()
    const missing = new Map<ObjectKey, readonly [namespace: string, name: string]>()
    const get = (name: string, namespace = 'default'): Secret | undefined => {
      const known = peek(namespace, name)
      if (known !== undefined) return known.secret
      missing.set(objectKey(namespace, name), [namespace, name])
      return found.get(objectKey(namespace, name))
    }
    const readMissing: ReviewSecrets['readMissing'] = async (reserve) => {
      if (missing.size === 0) return
      const { promise: ended, resolve: end } = Promise.withResolvers<void>()
      const unstarted = missing.entries()
      let unfinishedCount = missing.size
      const read = async (key: ObjectKey, namespace: string, name: string): Promise<void> => {
        const secret = await fetch(namespace, name).catch(() => undefined)
        const isOpen = reserve(secret === undefined ? 0 : JSON.stringify(secret).length)
        if (isOpen && secret !== undefined) found.set(key, secret)
        if (!isOpen || --unfinishedCount === 0) end()
      }
      const startRead: StartRead = () => {
        const { value } = unstarted.next()
        return value && read(value[0], ...value[1])
      }
      const timer = setTimeout(end, maxWaitMs)
      line.add(startRead)
      startReads()
      await ended
      line.delete(startRead)
      clearTimeout(timer)
    }
    const collection = {
      get,
      get size() {
        return found.size
      },
      [Symbol.iterator]: () => found.values(),
    }
    return { collection, hasMissing: () => missing.size > 0, readMissing }
  }
}
