// Finds duplicate keys in the JSON of a request, so that the API server can warn about them or reject them
// (`fieldValidation`). It scans the text, because `JSON.parse` silently keeps the last of the duplicates.

/** Matches one JSON token: a quoted string, a punctuation character, or a bare value such as `12` or `true`. */
const tokenPattern = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s"{}[\],:]+/g

/** An object or array whose end has not been reached yet. */
interface OpenContainer {
  readonly path: string
  /** For an object, its keys so far. `undefined` for an array. */
  readonly seenKeys: Set<string> | undefined
  /** For an array, the position of the current element. */
  currentIndex: number
  /** For an object, the key of the current value. */
  currentKey: string
}

/** Returns the paths of the duplicate keys, such as `spec.ports[1].name`. `text` must be valid JSON. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: a lexer, with one branch for each kind of input
export function findDuplicateFields(text: string): string[] {
  const duplicatePaths: string[] = []
  const openContainers: OpenContainer[] = []
  let expectsKey = false
  for (const [lexeme] of text.matchAll(tokenPattern)) {
    const container = openContainers.at(-1)
    if (lexeme === '{' || lexeme === '[') {
      openContainers.push({
        path: container ? childPath(container) : '',
        seenKeys: lexeme === '{' ? new Set() : undefined,
        currentIndex: 0,
        currentKey: '',
      })
      expectsKey = lexeme === '{'
    } else if (lexeme === '}' || lexeme === ']') {
      openContainers.pop()
      expectsKey = false
    } else if (lexeme === ',') {
      if (container) container.currentIndex++
      expectsKey = container?.seenKeys !== undefined
    } else if (lexeme === ':') {
      expectsKey = false
    } else if (expectsKey && container?.seenKeys) {
      container.currentKey = JSON.parse(lexeme) as string
      if (container.seenKeys.has(container.currentKey)) duplicatePaths.push(childPath(container))
      container.seenKeys.add(container.currentKey)
    }
  }
  return [...new Set(duplicatePaths)]
}

/** Returns the path of the container's current key or array element. */
function childPath({ path, seenKeys, currentIndex, currentKey }: OpenContainer): string {
  if (seenKeys === undefined) return `${path}[${currentIndex}]`
  return path === '' ? currentKey : `${path}.${currentKey}`
}
