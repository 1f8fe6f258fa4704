// Streams of one resource

// Identity, from kube-model
export type { KubeObject, ObjectKey } from '@kubewire/kube-model'
export { keyOf, objectKey } from '@kubewire/kube-model'
export type { InformerEvent, ResourceEvent, UpdateCause } from './api/event.ts'
// Resources and the port to a cluster
export {
  defineResource,
  identityOf,
  projectObject,
  type Resource,
  type ResourceAddress,
  resourcePath,
  transformed,
} from './api/resource.ts'
export { compareVersions, isOlder } from './api/resource-version.ts'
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
export { isExpired, isTooLargeVersion, type Status, statusOf } from './api/status.ts'
export { errorOfStatus, isConflict, WatchError, type WatchErrorParts, type WatchStep } from './api/watch-error.ts'
export { type Clock, systemClock } from './clock.ts'
export { discoverGatewayKinds } from './gateway-kinds.ts'
// Informers
export { createInformer, type Informer, type InformerOptions } from './informer.ts'
export { createInformerFactory, type InformerFactory } from './informer-factory.ts'
export type { InformerStatus } from './informer-status.ts'
// Leader election
export { type Leadership, type LeaseOptions, runAsLeader, watchLeadership } from './leader-election/leadership.ts'
export type { Lease, LeaseSpec } from './leader-election/lease-machine.ts'
// Operators
export { batchByKey } from './operators/batch-by-key.ts'
export { changedBy, predicates } from './operators/changed-by.ts'
export { type CoalesceOptions, coalesce } from './operators/coalesce.ts'
export { project } from './operators/project.ts'
export { whenSynced } from './operators/synced.ts'
// Errors
export { type InformerCode, informerCodes } from './problem-codes.ts'
export type { Indexers, IndexFunction } from './store/index-table.ts'
export type { Lister } from './store/lister.ts'
export { createLister } from './store/lister.ts'
export { deltas, reflectInto } from './store/reflect.ts'
// Stores
export { createStore, type Store, type StoreOptions, type StoreWriter } from './store/store.ts'
// Time and versions
export { type Backoff, type ExponentialBackoffOptions, exponentialBackoff } from './watch/backoff.ts'
export { shareWatch } from './watch/share-watch.ts'
// The pure machine under `watchResource`
export { watchStep } from './watch/watch-machine.ts'
export type { WatchResourceOptions } from './watch/watch-options.ts'
export { watchResource } from './watch/watch-resource.ts'
export {
  initialWatchState,
  type WatchCommand,
  type WatchContext,
  type WatchSettings,
  type WatchSignal,
  type WatchState,
  type WatchTransition,
} from './watch/watch-state.ts'
// Work queue
export { ownerKeyOf } from './workqueue/owner-key.ts'
export {
  type ExponentialLimiterOptions,
  type RateLimiter,
  rateLimiters,
} from './workqueue/rate-limiters.ts'
export { type ReconcileResult, type RunWorkersOptions, runWorkers } from './workqueue/run-workers.ts'
export { createWorkQueue, type WorkQueue, type WorkQueueOptions } from './workqueue/work-queue.ts'
