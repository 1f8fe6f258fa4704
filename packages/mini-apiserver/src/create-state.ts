// Builds the state of a new server for `createMiniApiServer`: the storage, the built-in kinds, and the default
// Namespaces and Service.

import { ipOf, parseCidr } from '@kubewire/kube-model'
import { type Clock, systemClock } from './clock.ts'
import { createBootstrapObjects } from './first-objects.ts'
import { createKindRegistry } from './kinds/kind-registry.ts'
import { builtInKinds } from './kinds/registry.ts'
import { createServicePools } from './kinds/service-pools.ts'
import type { ServerState } from './server-state.ts'
import { createStorage } from './storage/storage.ts'
import type { UsersByToken } from './users.ts'

/** The subset of `MiniApiServerOptions` that the state needs. That type documents each option in full. */
export interface StateOptions {
  readonly serviceCidrs?: readonly string[]
  readonly historySize?: number
  readonly firstVersion?: number
  readonly bookmarkIntervalMs?: number
  /** Whether a watch accepts `sendInitialEvents`. */
  readonly hasWatchList?: boolean
  /** The maximum number of objects in one page of a list. 0 means unlimited. */
  readonly pageCap?: number
  readonly clock?: Clock
  readonly random?: () => number
}

/** Creates the state. `usersByToken` maps bearer tokens to their users. Throws if a Service CIDR is invalid. */
export function createState(options: StateOptions, usersByToken: UsersByToken): ServerState {
  const random = options.random ?? Math.random
  const serviceCidrs = options.serviceCidrs ?? ['10.96.0.0/12', 'fd00:10:96::/112']
  const storage = createStorage({
    ...(options.historySize === undefined ? {} : { historySize: options.historySize }),
    ...(options.firstVersion === undefined ? {} : { firstVersion: options.firstVersion }),
  })
  const state: ServerState = {
    storage,
    kinds: createKindRegistry(builtInKinds),
    clock: options.clock ?? systemClock,
    random,
    servicePools: createServicePools(storage, { serviceCidrs, firstNodePort: 30000, lastNodePort: 32767, random }),
    usersByToken,
    bookmarkIntervalMs: options.bookmarkIntervalMs ?? 60_000,
    hasWatchList: options.hasWatchList ?? true,
    pageCap: options.pageCap ?? 0,
  }
  // `collection` creates a resource's store on first use, and a watch cannot start before that creation. Create the
  // stores now, so that every built-in kind can be watched from the server's first resourceVersion.
  for (const kind of builtInKinds) storage.collection(kind.collectionName)
  // The `kubernetes` Service gets the first usable address of the primary Service CIDR.
  const range = parseCidr(serviceCidrs[0] ?? '')
  createBootstrapObjects(state, range && ipOf(range.family, range.first + 1n).text)
  return state
}
