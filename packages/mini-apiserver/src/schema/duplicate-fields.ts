// Finds duplicate keys in the JSON of a request, so that the API server can warn about them or reject them
// (`fieldValidation`). It scans the text, because `JSON.parse` silently keeps the last of the duplicates.

/** Matches one JSON token: a quoted string, a punctuation character, or a bare value such as `12` or `true`. */
const token = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s"{}[\],:]+/g

/**
 * An object or array whose end has not been reached yet. For an object, `keys` has the keys so far and `key` is the
 * current one. For an array, `keys` is `undefined` and `index` is the current position.
 */
interface Level {
  readonly path: string
  readonly keys: Set<string> | undefined
  index: number
  key: string
}

/** Returns the paths of the duplicate keys, such as `spec.ports[1].name`. `text` must be valid JSON. */
export function duplicateFields(text: string): string[] {
  const found: string[] = []
  const levels: Level[] = []
  let expectsKey = false
  for (const [lexeme] of text.matchAll(token)) {
    const level = levels.at(-1)
    if (lexeme === '{' || lexeme === '[') {
      levels.push({
        path: level ? childPath(level) : '',
        keys: lexeme === '{' ? new Set() : undefined,
        index: 0,
        key: '',
      })
      expectsKey = lexeme === '{'
    } else if (lexeme === '}' || lexeme === ']') {
      levels.pop()
      expectsKey = false
    } else if (lexeme === ',') {
      if (level) level.index++
      expectsKey = level?.keys !== undefined
    } else if (lexeme === ':') {
      expectsKey = false
    } else if (expectsKey && level?.keys) {
      level.key = JSON.parse(lexeme) as string
      if (level.keys.has(level.key)) found.push(childPath(level))
      level.keys.add(level.key)
    }
  }
  return [...new Set(found)]
}

/** Returns the path of the level's current key or array element. */
function childPath({ path, keys, index, key }: Level): string {
  if (keys === undefined) return `${path}[${index}]`
  return path === '' ? key : `${path}.${key}`
}
