// Scenarios of `connections` and `isolated`.
import { mapping, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { fileKeys } from './common.ts'
import { flag, settings, settingsByName, text } from './values.ts'

const expected = mapping(
  { verdict: v.picklist(['reaches', 'fails', 'partly', 'unknown'], 'reaches, fails, partly or unknown') },
  { cause: text },
  { rejectsNull: true },
)

/** A file. */
export const connectionsSchema = settings(
  {},
  {
    ...fileKeys,
    complete: flag,
    connections: sequenceOf(
      settings(
        { to: text, expect: expected },
        { note: v.unknown(), from: text, method: text, headers: settingsByName },
      ),
    ),
    isolated: sequenceOf(mapping({ to: text }, { note: v.unknown(), from: text }, { rejectsNull: true })),
  },
  { assertions: ['connections', 'isolated'] },
)

/** Its content. */
export type ConnectionsCase = v.InferOutput<typeof connectionsSchema>
