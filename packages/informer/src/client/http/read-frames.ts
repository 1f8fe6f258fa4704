// Parses the body of a watch response, which has one JSON event per line, into `WatchFrame` values ("frames"). Each
// object passes through the resource's transform, if any: the caller's function that trims or filters objects.
//
// An event with an unknown type or an unusable object becomes an `INVALID` frame, and the stream continues. Invalid
// JSON ends the stream with an error.

import type { KubeObject } from '@kubewire/kube-model'
import { identityOf, projectObject, type Resource } from '../../api/resource.ts'
import type { Scope, WatchFrame } from '../../api/source.ts'
import { statusOf } from '../../api/status.ts'
import { WatchError } from '../../api/watch-error.ts'
import { createObjectParser } from './json-object.ts'
import { normalizeObject } from './receive-object.ts'
import { bodyReadError, transformError } from './response-errors.ts'
import { createLineSplitter } from './split-lines.ts'

/** The annotation on the bookmark that follows the existing objects, in a watch with `sendInitialEvents`. */
const initialEventsEndAnnotation = 'k8s.io/initial-events-end'
/** The depth of the API object in `{"type":…,"object":{…}}`. The parser needs it to find and drop `managedFields`. */
const apiObjectDepth = 2

/** Yields the events of a watch, parsed and transformed as they arrive. Throws a `WatchError` if the stream breaks. */
export async function* readWatchFrames<T extends KubeObject>(
  body: AsyncIterable<Buffer>,
  resource: Resource<T>,
  scope: Scope,
): AsyncGenerator<WatchFrame<T>> {
  const splitter = createLineSplitter()
  const parser = createObjectParser({ keepsManagedFields: scope.managedFields === true })
  const kind = scope.metadataOnly === true ? 'PartialObjectMetadata' : resource.kind
  try {
    for await (const chunk of body) {
      const frames: WatchFrame<T>[] = []
      splitter.push(chunk, (bytes, start, end) => {
        appendFrames(parser.parse(bytes, start, end, apiObjectDepth) as RawFrame, kind, resource, frames)
      })
      for (const frame of frames) yield frame
    }
  } catch (thrown) {
    throw bodyReadError(thrown, 'watch')
  }
  // The truncated event is not lost: the server sends it again when the watch resumes from the last resourceVersion.
  if (splitter.partialLineBytes > 0) {
    const message = 'the watch stream ended in the middle of an event'
    throw new WatchError({ code: 'INF_CONNECT', step: 'watch', message })
  }
}

interface RawFrame {
  readonly type?: unknown
  readonly object?: KubeObject & { readonly code?: number }
}

/** Appends the frames for one parsed line to `frames`. A transform that throws gives two: `INVALID` and `DELETED`. */
function appendFrames<T extends KubeObject>(
  raw: RawFrame | null,
  kind: string,
  resource: Resource<T>,
  frames: WatchFrame<T>[],
): void {
  const type = raw?.type
  // Treat `"object": null` like a missing object.
  const object = raw?.object ?? undefined
  const metadata = object?.metadata
  switch (type) {
    case 'ERROR':
      frames.push({ type, status: statusOf(object) })
      return
    case 'BOOKMARK': {
      const isInitialEventsEnd = metadata?.annotations?.[initialEventsEndAnnotation] === 'true'
      frames.push({ type, resourceVersion: metadata?.resourceVersion ?? '', isInitialEventsEnd })
      return
    }
    case 'ADDED':
    case 'MODIFIED':
    case 'DELETED':
      break
    default:
      frames.push(invalidFrame(`unknown watch event type ${JSON.stringify(type)?.slice(0, 80)}`))
      return
  }
  if (object === undefined || !metadata?.name) frames.push(invalidFrame('expected an object with a name, got none'))
  else if (object.kind !== undefined && object.kind !== kind) {
    const message = `expected a ${kind}, got a ${String(object.kind).slice(0, 80)}`
    frames.push({ type: 'INVALID', error: new WatchError({ code: 'INF_WRONG_KIND', step: 'frame', message }) })
  } else appendTransformedFrames(type, object, resource, frames)
}

/** Applies the resource's transform to an object, and appends the resulting frames. */
function appendTransformedFrames<T extends KubeObject>(
  type: 'ADDED' | 'MODIFIED' | 'DELETED',
  raw: KubeObject,
  resource: Resource<T>,
  frames: WatchFrame<T>[],
): void {
  let object: T | undefined
  try {
    // `projectObject` runs the transform.
    object = projectObject(resource, normalizeObject(raw, resource))
  } catch (cause) {
    frames.push({ type: 'INVALID', error: transformError(raw, cause) })
  }
  if (object !== undefined) {
    frames.push({ type, object })
    return
  }
  // The transform filtered the object out or threw. The consumer may have cached an earlier version, so send a deletion
  // with just the identifying metadata. `isHidden` says that the object still exists in the cluster.
  const deletion = { type: 'DELETED', object: identityOf<T>(raw) } as const
  if (type === 'DELETED') frames.push(deletion)
  else frames.push({ ...deletion, isHidden: true, ...(type === 'MODIFIED' ? { isModified: true } : {}) })
}

function invalidFrame(message: string): { readonly type: 'INVALID'; readonly error: WatchError } {
  return { type: 'INVALID', error: new WatchError({ code: 'INF_BAD_FRAME', step: 'frame', message }) }
}
