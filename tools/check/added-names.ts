// Finds the names that a release would add to the record of released names.

/** Names are paths, such as `Options.tls.ca`. The members of a new name are not listed. */
export function addedNames(released: readonly string[], offered: readonly string[]): string[] {
  const known = new Set(released.flatMap(prefixesOf))
  const added = offered.flatMap((name) => prefixesOf(name).find((prefix) => !known.has(prefix)) ?? [])
  return [...new Set(added)].sort()
}

function prefixesOf(name: string): string[] {
  const steps = name.split('.')
  return steps.map((_, at) => steps.slice(0, at + 1).join('.')).filter((prefix) => prefix !== '')
}
