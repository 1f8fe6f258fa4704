// The schema of scenario files with end-to-end assertions (`connections`, `requireLogin` and `isolated`).
// connection-cases.ts runs them.
import { mapping, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { fileKeys } from './common.ts'
import { boolean, lenientMapping, settingsByName, text } from './values.ts'

const verdict = v.picklist(['reaches', 'fails', 'partly', 'unknown'], 'reaches, fails, partly or unknown')
const expected = v.pipe(
  mapping({}, { verdict, cause: text, backend: text }, { rejectsNull: true }),
  v.check((expect) => expect.verdict !== undefined || expect.backend !== undefined, 'a verdict or a backend'),
)
const request = { note: v.unknown(), from: text, method: text, headers: settingsByName }

/**
 * The schema of a whole file. `complete: true` declares that the objects are the whole cluster, so a missing object
 * does not exist.
 */
export const connectionsSchema = lenientMapping(
  {},
  {
    ...fileKeys,
    complete: boolean,
    connections: sequenceOf(
      lenientMapping({ to: text, expect: expected }, { ...request, credentials: sequenceOf(text) }),
    ),
    requireLogin: sequenceOf(mapping({ to: text }, request, { rejectsNull: true })),
    isolated: sequenceOf(mapping({ to: text }, { note: v.unknown(), from: text }, { rejectsNull: true })),
  },
  { assertions: ['connections', 'isolated', 'requireLogin'] },
)

/** The validated content of a connections scenario. */
export type ConnectionsCase = v.InferOutput<typeof connectionsSchema>
