// Builds the bad lines that watch-faults.ts inserts into a watch stream on purpose, to test how a client copes with
// them. A well-formed line, also called a frame, is one event as JSON: `{"type":"MODIFIED","object":{…}}`.

import type { JsonObject } from '@kubewire/kube-model/internal/api'
import type { WatchEvent } from '../verbs/watch.ts'
import type { FaultRule } from './faults.ts'

/** Returns the malformed line to insert before the given event. */
export function malformedLine(
  { kind }: FaultRule,
  { object }: WatchEvent,
  writer: { encodeFrame(frame: WatchEvent): string },
): string {
  const line = (frame: JsonObject): string => `${JSON.stringify(frame)}\n`
  switch (kind) {
    case 'unknownType':
      return line({ type: 'SURPRISE', object })
    case 'wrongKind':
      return line({
        type: 'MODIFIED',
        object: { kind: 'Widget', apiVersion: 'example.org/v1', metadata: { name: 'odd', resourceVersion: '1' } },
      })
    case 'nullObject':
      return line({ type: 'MODIFIED', object: null })
    case 'noVersion': {
      const { resourceVersion: _version, ...metadata } = (object['metadata'] ?? {}) as JsonObject
      return line({ type: 'MODIFIED', object: { ...object, metadata } })
    }
    case 'tableFrame':
      return line({
        type: 'MODIFIED',
        object: { kind: 'Table', apiVersion: 'meta.k8s.io/v1', metadata: {}, columnDefinitions: [], rows: [] },
      })
    case 'emptyLine':
      return '\n'
    case 'badJson':
      return '{"type":"MODIFIED","object":{\n'
    case 'hugeLine':
      return line({ type: 'BOOKMARK', object: { ...object, filler: 'x'.repeat(20_000_000) } })
    default:
      // Every fault that inserts a line has a case above. This fallback is a well-formed bookmark.
      return writer.encodeFrame({ type: 'BOOKMARK', object })
  }
}
