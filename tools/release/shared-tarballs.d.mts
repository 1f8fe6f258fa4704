/** Paths of the tarballs of this checkout. */
export function sharedTarballs(): readonly string[]
