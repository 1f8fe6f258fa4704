import { expect, it } from 'vitest'
import { countsAsMissing } from './unreadable-secret.ts'

it.each([
  ['absent', 500, 0, true],
  ['present', 403, 9, false],
  ['pending', 403, 9, false],
  ['forbidden', 403, 1, false],
  ['forbidden', 403, 2, true],
  ['forbidden', 400, 2, true],
  ['forbidden', 422, 2, true],
  ['forbidden', 401, 9, false],
  ['forbidden', undefined, 9, false],
])(
  'with listing %s and HTTP status %s after %d earlier failures, countsAsMissing returns %s',
  (metadataWatchState, status, earlierFailures, isMissing) => {
    expect(countsAsMissing({ metadataWatchState, status, earlierFailures })).toBe(isMissing)
  },
)
