// The state that all handlers and controllers of the API server share, and three helpers for writing objects: they
// create the context for defaulting and validation, a `metadata.uid`, and a name for `metadata.generateName`.

import type { Clock } from './clock.ts'
import type { KindRegistry } from './kinds/kind-registry.ts'
import type { ServicePools, WriteContext } from './kinds/write-context.ts'
import type { Storage } from './storage/storage.ts'
import type { UsersByToken } from './users.ts'

/** The state of one server. */
export interface ServerState {
  readonly storage: Storage
  readonly kinds: KindRegistry
  readonly clock: Clock
  /** Returns x with 0 ≤ x < 1. */
  readonly random: () => number
  /** The cluster IPs and node ports that Services are allocated from. */
  readonly servicePools: ServicePools
  /** The known users, by bearer token. */
  readonly usersByToken: UsersByToken
  /** The interval between the bookmarks of a watch. */
  readonly bookmarkIntervalMs: number
  /** If false, `sendInitialEvents` is rejected, as by older servers. */
  readonly hasWatchList: boolean
  /** The maximum number of objects in a page, even without `limit`. 0 means unlimited. */
  readonly pageCap: number
}

/**
 * Creates the context that a kind's defaulting and validation steps receive during a write. With `allowsOutOfRange`,
 * cluster IPs and node ports outside the server's ranges are accepted.
 */
export function createWriteContext(
  state: ServerState,
  request: { readonly user: string; readonly isDryRun: boolean; readonly allowsOutOfRange?: boolean },
): WriteContext {
  return {
    nowMs: state.clock.nowMs(),
    random: state.random,
    isDryRun: request.isDryRun,
    allowsOutOfRange: request.allowsOutOfRange === true,
    user: request.user,
    listStored: (resource) => state.storage.collection(resource).list(),
    servicePools: state.servicePools,
  }
}

/** Returns a version 4 UUID made from `random`. */
export function makeUid(random: () => number): string {
  const hex = Array.from({ length: 32 }, () => Math.floor(random() * 16).toString(16))
  // RFC 9562: the hex digit at index 12 is the version. The one at index 16 marks the variant, and is 8, 9, a or b.
  hex[12] = '4'
  hex[16] = (8 + Math.floor(random() * 4)).toString(16)
  const text = hex.join('')
  return `${text.slice(0, 8)}-${text.slice(8, 12)}-${text.slice(12, 16)}-${text.slice(16, 20)}-${text.slice(20)}`
}

/** The characters that Kubernetes uses for random suffixes. There are no vowels, so that a suffix is not a word. */
const nameLetters = 'bcdfghjklmnpqrstvwxz2456789'

/**
 * Returns a name for `generateName`: the prefix, truncated to 58 characters, plus five random ones (apiserver
 * `names/generate.go`).
 */
export function generateRandomName(base: string, random: () => number): string {
  const tail = Array.from({ length: 5 }, () => nameLetters[Math.floor(random() * nameLetters.length)])
  return base.slice(0, 58) + tail.join('')
}
