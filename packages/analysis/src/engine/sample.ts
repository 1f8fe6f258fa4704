/** Returns the first `limit` items, and beyond those the first of each further kind, so that a limit hides no result. */
export function sampleKeepingKinds<T>(items: readonly T[], limit: number, kindOf: (item: T) => unknown): readonly T[] {
  if (items.length <= limit) return items
  const kinds = new Set<string>()
  return items.filter((item, index) => {
    const kind = JSON.stringify(kindOf(item))
    const isNew = !kinds.has(kind)
    kinds.add(kind)
    return isNew || index < limit
  })
}
