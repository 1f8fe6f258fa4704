// Decides, for the list-and-watch state machine (`watchStep`), whether an interrupted watch may resume. After an etcd
// restore, a resumed watch could miss changes without any error. To detect such lost history:
//
// 1. The state keeps the last resourceVersion (`lastVersion`) and the object that changed last (the "landmark").
// 2. Before an interrupted watch resumes, a "probe" lists only the landmark. This file handles the response.
// 3. If the server's versions have gone back, the machine relists. It sets `isVersionUnavailable`, so that this list
//    requests the most recent state instead of `lastVersion`.
// 4. If the landmark is missing, it was either deleted or lost. The machine sets `awaitedDeletion` and resumes the
//    watch. It relists unless that watch delivers the landmark's DELETED event.

import { isOlder } from '../api/resource-version.ts'
import { beginStreamedOrOrdinaryList, beginWatch } from './watch-begin.ts'
import type { Landmark, WatchContext, WatchSignal, WatchState, WatchTransition } from './watch-state.ts'

/**
 * Decides after a probe whether to resume or relist. Relisting is expensive: all clients of a server reconnect at once,
 * and etcd itself must serve their lists. So it relists only on proof that history was lost (a restored or wiped etcd).
 * An ordinary change of the landmark is not such proof.
 */
export function onProbeResult<T>(
  state: WatchState,
  page: Extract<WatchSignal<T>, { readonly kind: 'page' }>,
  context: WatchContext,
): WatchTransition<T> {
  const { landmark, lastVersion } = state
  const probedObject = page.landmark
  // Every change up to `lastVersion` was seen, so a legitimate change of the landmark must be newer than that. If the
  // last version seen is 100, a landmark that went from 90 to 105 was updated, but one now at 80 or 95 was restored.
  const hasNewerVersion = isOlder(lastVersion, probedObject?.version)
  const isHistoryRewritten = differsFromLandmark(probedObject, landmark) && !hasNewerVersion
  const isServerBehind = isOlder(page.resourceVersion, lastVersion)
  if (isHistoryRewritten || isServerBehind)
    return beginStreamedOrOrdinaryList({ ...state, isVersionUnavailable: true }, context)

  const isLandmarkMissing = landmark !== undefined && landmark.uid !== probedObject?.uid
  if (!isLandmarkMissing) return beginWatch({ ...state, listing: undefined }, context)
  // The landmark is missing. Either it was deleted, or it was lost in a restore and etcd's revision has since passed
  // `lastVersion`. If it was deleted, the resumed watch will deliver that event. Until then, `isLandmarkGone` makes any
  // relist assume lost history.
  const awaitedDeletion = state.awaitedDeletion ?? { landmark, byVersion: page.resourceVersion }
  return beginWatch({ ...state, isLandmarkGone: true, awaitedDeletion }, context)
}

/** Reports whether the probe found the landmark's name with another uid or resourceVersion. */
function differsFromLandmark(probedObject: Landmark | undefined, landmark: Landmark | undefined): boolean {
  if (probedObject === undefined || landmark === undefined) return false
  return probedObject.uid !== landmark.uid || probedObject.version !== landmark.version
}
