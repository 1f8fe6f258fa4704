// `createInformerFactory`, which lets several parts of a program share one informer per resource and scope, like
// client-go's `SharedInformerFactory`. A scope selects the objects (namespace, label and field selectors) and how much
// of each is kept (`metadataOnly`, `managedFields`).

import type { KubeObject } from '@kubewire/kube-model'
import { withoutUndefined } from '@kubewire/kube-model/internal'
import { type Observable, Subject } from 'rxjs'
import type { Resource } from './api/resource.ts'
import type { Cluster, Scope } from './api/source.ts'
import type { WatchError } from './api/watch-error.ts'
import { createOwnedInformer, type Informer, type InformerOptions } from './informer.ts'
import type { WatchResourceOptions } from './watch/watch-options.ts'

/** Creates shared informers, and starts and closes them together. */
export interface InformerFactory extends AsyncDisposable {
  /**
   * Returns the informer for a resource and scope, creating it if necessary. Calls with the same `Resource` object and
   * an equal scope get the same informer. The indexers of all calls are merged, and two different functions under one
   * name cause an exception. All other options take effect only in the call that creates the informer.
   */
  informer<T extends KubeObject, Index extends string = never>(
    resource: Resource<T>,
    options?: InformerOptions<T, Index> & Scope,
  ): Informer<T, Index>
  /** Starts all informers created so far. Call it again after requesting more. They close when `signal` aborts. */
  start(options?: { readonly signal?: AbortSignal }): this
  /** Resolves when every informer has stored its initial list. Rejects if the `synced` of any informer rejects. */
  synced(options?: { readonly signal?: AbortSignal }): Promise<void>
  /** The errors of all informers. */
  readonly errors$: Observable<WatchError>
  /** Closes all informers. The cluster connection stays open. */
  close(): Promise<void>
}

/** An informer whose object type and index names are erased, so that informers of all resources fit in one map. */
type UntypedInformer = Informer<never, never>

/**
 * Creates a factory of shared informers for a cluster. Request informers with `informer`, then call `start` and await
 * `synced`. `defaults` apply to every informer that does not override them.
 */
export function createInformerFactory(cluster: Cluster, defaults: WatchResourceOptions = {}): InformerFactory {
  // The informers by resource, and then by `keyOfScope`.
  const byResource = new Map<Resource<KubeObject>, Map<string, UntypedInformer>>()
  const errors = new Subject<WatchError>()
  const allInformers = (): UntypedInformer[] => [...byResource.values()].flatMap((byScope) => [...byScope.values()])
  const factory: InformerFactory = {
    informer: (resource, options = {}) => {
      const { namespace, labelSelector, fieldSelector, metadataOnly, managedFields, retries, ...informerOptions } =
        options
      const scope: Scope = {
        ...(namespace === undefined ? {} : { namespace }),
        ...(labelSelector === undefined ? {} : { labelSelector }),
        ...(fieldSelector === undefined ? {} : { fieldSelector }),
        ...(metadataOnly === undefined ? {} : { metadataOnly }),
        ...(managedFields === undefined ? {} : { managedFields }),
        ...(retries === undefined ? {} : { retries }),
      }
      const byScope = byResource.get(resource) ?? new Map<string, UntypedInformer>()
      byResource.set(resource, byScope)
      const scopeKey = keyOfScope(scope)
      const existing = byScope.get(scopeKey)
      if (existing !== undefined) {
        // The casts are safe: the informer was created for the same resource, so it has the caller's object type.
        return existing.addIndexers((options.indexers ?? {}) as never) as never
      }
      const informer = createOwnedInformer(
        cluster.source(resource, scope),
        { ...defaults, ...withoutUndefined(informerOptions) },
        // Forget a closed informer, so that the next request creates a new one.
        { errors, onClosed: () => byScope.delete(scopeKey) },
      )
      byScope.set(scopeKey, informer as unknown as UntypedInformer)
      return informer
    },
    start: (options) => {
      for (const informer of allInformers()) informer.start(options)
      return factory
    },
    synced: async (options) => {
      await Promise.all(allInformers().map((informer) => informer.synced(options)))
    },
    errors$: errors.asObservable(),
    close: async () => {
      await Promise.all(allInformers().map((informer) => informer.close()))
      errors.complete()
    },
    [Symbol.asyncDispose]: () => factory.close(),
  }
  return factory
}

/**
 * Returns a key that is equal for scopes that may share an informer. `retries` is not part of it, because it only
 * controls whether failed requests are repeated, and does not affect the objects.
 */
function keyOfScope({ namespace, labelSelector, fieldSelector, metadataOnly, managedFields }: Scope): string {
  return JSON.stringify([namespace, labelSelector, fieldSelector, metadataOnly === true, managedFields === true])
}
