// The codes of the problems that `followManifests` reports. A retired code is never reused.

/** A one-line description of each code. `docs/errors.md` is generated from this table. */
export const apiProblemCodes = {
  API_MANIFEST_FILE: 'A manifest file cannot be read, is not valid UTF-8, or is too large. It is skipped.',
  API_MANIFEST_DUPLICATE:
    'Two documents in a manifest directory define the same object. The first in file order is used.',
  API_MANIFEST_KIND: 'A manifest of a kind that this server does not serve.',
  API_MANIFEST_REFUSED: 'A manifest fails API validation and is skipped. The message gives the reason.',
} as const
