// The version of this program, the same as in its package.json.

/** Semantic version. */
export const version = '0.4.0'
