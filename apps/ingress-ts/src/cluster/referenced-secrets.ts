// A cache of only those Secrets that the configuration references, used by `createClusterState`. A Secret is fetched by
// name when it is first looked up, and again when it changes.
//
// Changes are detected by a metadata-only watch of all Secrets. If RBAC forbids that, each Secret is watched by name,
// which `resourceNames` can allow.

import type { Log } from '@kubewire/daemon-kit'
import type { Cluster, Informer, WatchError } from '@kubewire/informer'
import { Secrets } from '@kubewire/informer/resources'
import { type KubeObject, type ObjectCollection, type ObjectKey, objectKey, type Secret } from '@kubewire/kube-model'
import { dnsLabelProblem } from '@kubewire/kube-model/internal'
import { type Observable, Subject } from 'rxjs'
import { createSecretFetcher, type SecretFetcher } from './fetch-secret.ts'
import { limitByNamespace } from './limit-parallel.ts'
import { createLoggingInformer } from './logging-informer.ts'
import { createReviewSecrets, type ReviewSecrets, type SecretSource } from './review-secrets.ts'
import { type SecretMetadataWatch, watchSecretMetadata } from './secret-metadata.ts'
import { countsAsMissing, type FailedSecretRead } from './unreadable-secret.ts'

export interface ReferencedSecretsOptions {
  readonly cluster: Cluster
  /** The only namespace to read Secrets from, or `undefined` for all. */
  readonly namespace: string | undefined
  readonly log: Log
}

/** The cache of referenced Secrets. */
export interface ReferencedSecrets {
  /**
   * The first `get` of a Secret starts fetching it, and `get` returns `undefined` until it has been read. `size` also
   * counts missing and unread Secrets, which iteration skips.
   */
  readonly collection: ObjectCollection<Secret>
  /** Emits the key of a referenced Secret when it has been read for the first time, or has changed. */
  readonly changes$: Observable<ObjectKey>
  /**
   * Waits up to two seconds for the Secrets that were first looked up since the last call.
   *
   * @returns true if there were any, in which case the caller should repeat its lookups
   */
  waitForNewSecrets(): Promise<boolean>
  /** Returns the Secrets for one admission review, whose lookups do not change the cache. */
  forReview(): ReviewSecrets
  /** Returns the referenced Secrets that have not been read yet, and so must not be treated as missing. */
  unreadKeys(): ReadonlySet<ObjectKey>
  /** Drops the Secrets that were unreferenced at both this call and the previous one, and not looked up in between. */
  dropUnreferenced(isReferenced: (secret: ObjectKey) => boolean): void
  /**
   * Returns the resource version of the metadata watch, for reporting progress. While a read is in flight, the cache
   * may be behind the watch, so the previously returned version is repeated. After a first lookup, that is ''.
   */
  resourceVersion(): string
  /** Resolves once the metadata watch has synced or is found to be forbidden, or on `close`. */
  synced(): Promise<void>
  close(): Promise<void>
}

interface SecretEntry {
  readonly namespace: string
  readonly name: string
  secret: Secret | undefined
  /** The sequence number of the latest read. The results of earlier reads are discarded. */
  latestReadNumber: number
  /** The number of `dropUnreferenced` calls since the Secret was last referenced. */
  unreferencedSweeps: number
  /** The watch of this one Secret, used only while the metadata watch is forbidden. */
  watch: Informer<Secret> | undefined
}

// `waitForNewSecrets` waits no longer than this, so that a slow read does not hold back other changes.
const firstReadWaitMs = 2000
const maxRetryMs = 30_000
/** The limit on concurrent reads, so that thousands of them at startup do not overload the API server. */
const maxParallel = 16

/** Creates an empty cache and starts the metadata watch. */
export function createReferencedSecrets(options: ReferencedSecretsOptions): ReferencedSecrets {
  const reader = new SecretReader(options)
  return {
    unreadKeys: () => reader.unreadKeys,
    collection: {
      get size() {
        return reader.entries.size
      },
      get: (name, namespace = 'default') => reader.lookUp(name, namespace),
      *[Symbol.iterator]() {
        for (const { secret } of reader.entries.values()) if (secret !== undefined) yield secret
      },
    },
    changes$: reader.changes.asObservable(),
    waitForNewSecrets: () => reader.waitForNewSecrets(),
    forReview: createReviewSecrets(reader.reviewSource),
    dropUnreferenced: (isReferenced) => reader.dropUnreferenced(isReferenced),
    resourceVersion: () => reader.resourceVersion(),
    synced: () => reader.synced(),
    close: () => reader.close(),
  }
}

/** The implementation of `ReferencedSecrets`. */
class SecretReader {
  readonly entries = new Map<ObjectKey, SecretEntry>()
  readonly changes = new Subject<ObjectKey>()
  readonly unreadKeys = new Set<ObjectKey>()
  readonly reviewSource: SecretSource = {
    peek: (namespace, name) => {
      if (!this.#mayRead(name, namespace)) return { secret: undefined }
      const key = objectKey(namespace, name)
      return this.unreadKeys.has(key) ? undefined : this.entries.get(key)
    },
    fetch: (namespace, name) => this.#fetcher.fetch(namespace, name),
  }
  readonly #options: ReferencedSecretsOptions
  readonly #metadataWatch: SecretMetadataWatch
  readonly #timers = new Set<NodeJS.Timeout>()
  readonly #synced: Promise<void>
  // One namespace may use at most half of the concurrent reads, so that its backlog does not hold up other namespaces.
  readonly #runLimited = limitByNamespace(maxParallel / 2, maxParallel)
  readonly #fetcher: SecretFetcher
  /** The first reads that no `waitForNewSecrets` call has waited for yet. */
  #firstReads: Promise<void>[] = []
  /** Resolves `#synced`. */
  #markSynced = (): void => {}
  /** Whether each Secret has its own watch, because the metadata watch is forbidden. */
  #watchesByName = false
  #isClosed = false
  #readsInFlight = 0
  /** The resource version that the metadata watch had when `resourceVersion` was last called with no read in flight. */
  #lastIdleVersion = ''

  constructor(options: ReferencedSecretsOptions) {
    this.#options = options
    this.#fetcher = createSecretFetcher(options.cluster)
    this.#metadataWatch = watchSecretMetadata({
      ...options,
      onEvent: (object) => this.#onMetadataEvent(object),
      onAccessDetermined: (isAllowed) => this.#setWatchesByName(!isAllowed),
    })
    this.#synced = new Promise<void>((resolve) => {
      this.#markSynced = resolve
    })
  }

  /** Returns the cached Secret, and starts fetching it if this is its first lookup. */
  lookUp(name: string, namespace: string): Secret | undefined {
    if (!this.#mayRead(name, namespace)) return undefined
    const entry = this.entries.get(objectKey(namespace, name)) ?? this.#addEntry(name, namespace)
    entry.unreferencedSweeps = 0
    return entry.secret
  }

  async waitForNewSecrets(): Promise<boolean> {
    const firstReads = this.#firstReads
    this.#firstReads = []
    if (firstReads.length === 0) return false
    let timeoutTimer: NodeJS.Timeout | undefined
    const timeout = new Promise((resolve) => {
      timeoutTimer = setTimeout(resolve, firstReadWaitMs)
    })
    await Promise.race([Promise.all(firstReads), timeout])
    clearTimeout(timeoutTimer)
    return true
  }

  dropUnreferenced(isReferenced: (secret: ObjectKey) => boolean): void {
    for (const [key, entry] of this.entries) {
      entry.unreferencedSweeps = isReferenced(key) ? 0 : entry.unreferencedSweeps + 1
      if (entry.unreferencedSweeps < 2) continue
      this.entries.delete(key)
      this.unreadKeys.delete(key)
      void entry.watch?.close()
    }
  }

  resourceVersion(): string {
    if (this.#readsInFlight === 0) this.#lastIdleVersion = this.#metadataWatch.informer.store.resourceVersion ?? ''
    return this.#lastIdleVersion
  }

  synced(): Promise<void> {
    return this.#synced
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#markSynced()
    for (const timer of this.#timers) clearTimeout(timer)
    await Promise.all([this.#metadataWatch.close(), ...[...this.entries.values()].map(({ watch }) => watch?.close())])
    this.changes.complete()
  }

  #mayRead(name: string, namespace: string): boolean {
    const isWatched = this.#options.namespace === undefined || namespace === this.#options.namespace
    // No Secret has an invalid namespace, a longer name, or one such as `..`. The API client throws for some of these.
    return isWatched && dnsLabelProblem(namespace) === undefined && name.length <= 253 && /^\w/.test(name)
  }

  /** Switches between one watch per Secret and the metadata watch of all Secrets. */
  #setWatchesByName(watchesByName: boolean): void {
    // This is called when the metadata watch has synced or is forbidden. Either outcome ends the wait in `synced`.
    this.#markSynced()
    if (this.#watchesByName === watchesByName || this.#isClosed) return
    this.#watchesByName = watchesByName
    for (const entry of this.entries.values()) {
      void entry.watch?.close()
      entry.watch = undefined
      if (watchesByName) this.#watchByName(entry)
      // Read again, because a deletion may have been missed while switching between the two kinds of watch.
      void this.#read(entry)
    }
  }

  /** Handles an event of the metadata watch: fetches a cached Secret again if it was deleted or has a new version. */
  #onMetadataEvent({ metadata = {} }: KubeObject): void {
    const entry = this.entries.get(objectKey(metadata.namespace, metadata.name ?? ''))
    if (entry === undefined) return
    const isDeleted = this.#metadataWatch.informer.store.get(entry.name, entry.namespace) === undefined
    const hasNewVersion = entry.secret?.metadata?.resourceVersion !== metadata.resourceVersion
    if (isDeleted || hasNewVersion) void this.#read(entry)
  }

  /** Creates the entry for a newly referenced Secret, and starts its first read. */
  #addEntry(name: string, namespace: string): SecretEntry {
    const entry: SecretEntry = {
      namespace,
      name,
      secret: undefined,
      latestReadNumber: 0,
      unreferencedSweeps: 0,
      watch: undefined,
    }
    this.entries.set(objectKey(namespace, name), entry)
    this.unreadKeys.add(objectKey(namespace, name))
    // The Secret may be older than the version that was reported.
    this.#lastIdleVersion = ''
    if (this.#watchesByName) this.#watchByName(entry)
    this.#firstReads.push(this.#read(entry))
    return entry
  }

  /**
   * Stores a result, where `undefined` means that the Secret does not exist. Emits a change for a first or new result.
   */
  #storeResult(entry: SecretEntry, secret: Secret | undefined): void {
    // A read can outlast its entry. The key in `unreadKeys` may then belong to a newer entry for the same Secret.
    if (!this.#isCached(entry)) return
    const isNew = entry.secret?.metadata?.resourceVersion !== secret?.metadata?.resourceVersion
    entry.secret = secret
    const isFirstRead = this.unreadKeys.delete(objectKey(entry.namespace, entry.name))
    if (isNew || isFirstRead) this.changes.next(objectKey(entry.namespace, entry.name))
  }

  #isCached(entry: SecretEntry): boolean {
    return this.entries.get(objectKey(entry.namespace, entry.name)) === entry
  }

  /** Fetches the Secret into its entry, and retries with back-off after any error other than 404. */
  async #read(entry: SecretEntry, earlierFailures = 0): Promise<void> {
    const readNumber = ++entry.latestReadNumber
    this.#readsInFlight++
    try {
      const secret = await this.#runLimited(entry.namespace, () => this.#fetcher.fetch(entry.namespace, entry.name))
      if (readNumber === entry.latestReadNumber) this.#storeResult(entry, secret)
    } catch (error) {
      const isNotFound = (error as WatchError).status?.code === 404
      if (!isNotFound) this.#handleFailure(entry, error as WatchError, earlierFailures)
      else if (readNumber === entry.latestReadNumber) this.#storeResult(entry, undefined)
    } finally {
      this.#readsInFlight--
    }
  }

  #handleFailure(entry: SecretEntry, error: WatchError, earlierFailures: number): void {
    if (this.#isClosed) return
    this.#options.log.warn('API request failed, retrying', { kind: 'Secret', error: error.message })
    // If this namespace is read by list, the 403 that caused that may have been temporary. Try GET again next time.
    this.#fetcher.forgetForbiddenGet(entry.namespace)
    const failedRead = {
      status: error.status?.code,
      earlierFailures,
      metadataWatchState: this.#metadataWatchStateOf(entry),
    }
    const isUnread = this.unreadKeys.has(objectKey(entry.namespace, entry.name))
    // Hosts wait for an unread Secret, so give up on one that the metadata watch does not list. If that watch is
    // forbidden, give up after repeated failures such as 403. The Secret then counts as missing until a retry succeeds.
    // A cached Secret that the watch no longer lists has been deleted, so its passwords and keys must stop working.
    const isDeleted = failedRead.metadataWatchState === 'absent'
    if (isDeleted || (isUnread && countsAsMissing(failedRead))) this.#storeResult(entry, undefined)
    this.#retry(entry, earlierFailures)
  }

  /** Returns whether the metadata watch lists this Secret, or why it cannot say. */
  #metadataWatchStateOf({ name, namespace }: SecretEntry): FailedSecretRead['metadataWatchState'] {
    if (this.#watchesByName) return 'forbidden'
    const { hasSynced, store } = this.#metadataWatch.informer
    if (!hasSynced) return 'pending'
    return store.get(name, namespace) ? 'present' : 'absent'
  }

  #retry(entry: SecretEntry, earlierFailures: number): void {
    const delayMs = Math.min(1000 * 2 ** earlierFailures, maxRetryMs)
    const timer = setTimeout(() => {
      this.#timers.delete(timer)
      if (this.#isCached(entry)) void this.#read(entry, earlierFailures + 1)
    }, delayMs)
    this.#timers.add(timer)
  }

  #watchByName(entry: SecretEntry): void {
    const scope = { namespace: entry.namespace, fieldSelector: `metadata.name=${entry.name}` }
    const watch = createLoggingInformer('Secret', this.#options.cluster.source(Secrets, scope), this.#options.log)
    entry.watch = watch
    watch.changes$.subscribe(() => this.#storeResult(entry, watch.store.get(entry.name, entry.namespace)))
    watch.start()
  }
}
