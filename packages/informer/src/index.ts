// Kubernetes objects as RxJS streams. Most programs need `createInformer`, and the entry points
// `@kubewire/informer/connect` and `@kubewire/informer/resources`.

// Informers

export { createInformer, type Informer, type InformerOptions } from './informer.ts'
export { createInformerFactory, type InformerFactory } from './informer-factory.ts'
export type { InformerStatus } from './informer-status.ts'
export type { InformerEvent, ResourceEvent, UpdateCause } from './api/event.ts'

// Operators for their streams

export { batchByKey } from './operators/batch-by-key.ts'
export { type CoalesceOptions, coalesce } from './operators/coalesce.ts'
export { whenSynced } from './operators/synced.ts'

// Resources, and the cluster that serves them

export { defineResource, type Resource, type ResourceAddress, resourcePath, transformed } from './api/resource.ts'
export type {
  Cluster,
  ClusterRequest,
  ListOptions,
  ListPage,
  ResourceSource,
  Scope,
  WatchFrame,
  WatchOptions,
} from './api/source.ts'
export type { KubeObject, ObjectKey } from '@kubewire/kube-model'
export { keyOf, objectKey } from '@kubewire/kube-model'

// Errors

export { isConflict, WatchError, type WatchErrorParts, type WatchStep } from './api/watch-error.ts'
export type { Status } from './api/status.ts'
export { type InformerCode, informerCodes } from './problem-codes.ts'

// Work queues

export { ownerKeyOf } from './workqueue/owner-key.ts'
export {
  type ExponentialLimiterOptions,
  type RateLimiter,
  rateLimiters,
} from './workqueue/rate-limiters.ts'
export { type ReconcileResult, type RunWorkersOptions, runWorkers } from './workqueue/run-workers.ts'
export { createWorkQueue, type WorkQueue, type WorkQueueOptions } from './workqueue/work-queue.ts'

// Leader election

export { type Leadership, type LeaseOptions, runAsLeader, watchLeadership } from './leader-election/leadership.ts'
export type { Lease, LeaseSpec } from './leader-election/lease-machine.ts'

// The building blocks of an informer: the watch, the store and the clock

export { watchResource } from './watch/watch-resource.ts'
export type { WatchResourceOptions } from './watch/watch-options.ts'
export type { Backoff } from './watch/backoff.ts'
export type { Indexers, IndexFunction } from './store/index-table.ts'
export type { Lister } from './store/lister.ts'
export { createStore, type Store, type StoreOptions, type StoreWriter } from './store/store.ts'
export type { Clock } from './clock.ts'
