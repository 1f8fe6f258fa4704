// Finds duplicate keys in the JSON of a request, so that the API server can warn about them or reject them
// (`fieldValidation`). It scans the text, because `JSON.parse` silently keeps the last of the duplicates.

/** Matches one JSON token: a quoted string, a punctuation character, or a bare value such as `12` or `true`. */
const tokenPattern = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s"{}[\],:]+/g

/**
 * An object or array whose end has not been reached yet. For an object, `seenKeys` has the keys so far and `currentKey` is the
 * current one. For an array, `seenKeys` is `undefined` and `currentIndex` is the current position.
 */
interface OpenContainer {
  readonly path: string
  readonly seenKeys: Set<string> | undefined
  currentIndex: number
  currentKey: string
}

/** Returns the paths of the duplicate keys, such as `spec.ports[1].name`. `text` must be valid JSON. */
export function findDuplicateFields(text: string): string[] {
  const duplicatePaths: string[] = []
  const levels: OpenContainer[] = []
  let expectsKey = false
  for (const [lexeme] of text.matchAll(tokenPattern)) {
    const level = levels.at(-1)
    if (lexeme === '{' || lexeme === '[') {
      levels.push({
        path: level ? childPath(level) : '',
        seenKeys: lexeme === '{' ? new Set() : undefined,
        currentIndex: 0,
        currentKey: '',
      })
      expectsKey = lexeme === '{'
    } else if (lexeme === '}' || lexeme === ']') {
      levels.pop()
      expectsKey = false
    } else if (lexeme === ',') {
      if (level) level.currentIndex++
      expectsKey = level?.seenKeys !== undefined
    } else if (lexeme === ':') {
      expectsKey = false
    } else if (expectsKey && level?.seenKeys) {
      level.currentKey = JSON.parse(lexeme) as string
      if (level.seenKeys.has(level.currentKey)) duplicatePaths.push(childPath(level))
      level.seenKeys.add(level.currentKey)
    }
  }
  return [...new Set(duplicatePaths)]
}

/** Returns the path of the level's current key or array element. */
function childPath({ path, seenKeys, currentIndex, currentKey }: OpenContainer): string {
  if (seenKeys === undefined) return `${path}[${currentIndex}]`
  return path === '' ? currentKey : `${path}.${currentKey}`
}
