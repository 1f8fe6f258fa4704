// Finds the lines of a Helm template that can determine one field of its output. Templates are not evaluated, so the
// result may have too many lines. An extra line only causes a review, but a missing one would hide a change.

const action = /\{\{.*?\}\}/gs
const helmComment = /\{\{(?:-\s)?\/\*.*?\*\/(?:\s-)?\}\}/gs
const blockStart = /^\{\{-?\s*(?:if|with|range|define|block)\b/
const blockEnd = /^\{\{-?\s*end\b/
const blockBranch = /^\{\{-?\s*else\b/
/** Variables, changes of a dictionary and jumps, all of which reach beyond their line. */
const nonLocalCode = /\$\w|(?<![.\w])(?:set|unset|(?:mustM|m)erge(?:Overwrite)?|break|continue)\b/

/** Returns the `{{ … }}` actions of a template, without comments. */
export const actionsOf = (text: string): readonly string[] => text.replaceAll(helmComment, '').match(action) ?? []

/** Splits a template into lines, without comments and blank lines. An action that spans lines is kept whole. */
export function significantLines(text: string): readonly string[] {
  const lines = text.replaceAll(helmComment, '').match(/(?:\{\{.*?\}\}|[^\n])+/gs) ?? []
  // The output of a named template need not be YAML, so there `#word` may be a value.
  const commentLine = /\{\{-?\s*define\s/.test(text) ? /^\s*#+(?:\s|$)/ : /^\s*#/
  return lines
    .filter((line) => !commentLine.test(line) || line.includes('{{'))
    .map((line) => line.replace(/(?<=\}\}["']?|:|: [|>]-?)\s+#[^{}]*$/, '').trimEnd())
    .filter((line) => line !== '')
}

/**
 * Returns the lines that can determine the field with these `keys`: the YAML blocks of the innermost key that the
 * template spells out, the lines with non-local code, and the conditions and loops around those. Returns `undefined` if
 * the template has none of the keys.
 *
 * @param isAlwaysNeeded - selects further lines, for a field that another branch writes without spelling out its key
 */
export function linesBehindField(
  lines: readonly string[],
  keys: readonly string[],
  isAlwaysNeeded: (line: string) => boolean,
): readonly string[] | undefined {
  const inBlocks = keys.map((key) => indexesInBlocksOf(lines, key)).findLast(({ size }) => size > 0)
  if (inBlocks === undefined) return undefined
  const isNeeded = (line: string, index: number): boolean =>
    inBlocks.has(index) || nonLocalCode.test(actionsOf(line).join()) || isAlwaysNeeded(line)
  const needed = lines.flatMap((line, index) => (isNeeded(line, index) ? index : []))
  const enclosing = controlBlocksOf(lines).filter((block) =>
    needed.some((index) => Math.min(...block) <= index && index <= Math.max(...block)),
  )
  const kept = new Set([...needed, ...enclosing.flat()])
  return lines.filter((_, index) => kept.has(index))
}

function indexesInBlocksOf(lines: readonly string[], key: string): ReadonlySet<number> {
  const keyPattern = new RegExp(`(?<![\\w./-])${key.replaceAll(/\W/g, '\\$&')}["']?\\s*:`)
  const indexes = new Set<number>()
  let keyIndent: number | undefined
  for (const [index, line] of lines.entries()) {
    if (isOnlyControl(line)) continue
    const indent = line.search(/[^\s-]|$/)
    // An action can indent its output, so its own position says nothing.
    const endsBlock = line.startsWith('---') || (indent <= (keyIndent ?? 0) && !/^\s*\{\{/.test(line))
    if (endsBlock) keyIndent = undefined
    if (keyPattern.test(line)) keyIndent ??= indent
    if (keyIndent !== undefined) indexes.add(index)
  }
  return indexes
}

function isOnlyControl(line: string): boolean {
  const isControl = (text: string): boolean => [blockStart, blockBranch, blockEnd].some((one) => one.test(text))
  return line.replaceAll(action, '').trim() === '' && actionsOf(line).every(isControl) && !/\bblock\s/.test(line)
}

/** Returns, for each block such as `if`, the indexes of the lines with its start, its `else` and its `end`. */
function controlBlocksOf(lines: readonly string[]): readonly (readonly number[])[] {
  const open: number[][] = []
  const closed: number[][] = []
  for (const [index, line] of lines.entries())
    for (const text of actionsOf(line)) {
      if (blockStart.test(text)) open.push([index])
      else if (blockBranch.test(text)) open.at(-1)?.push(index)
      else if (blockEnd.test(text)) closed.push([...(open.pop() ?? []), index])
    }
  return [...closed, ...open.map((block) => [...block, lines.length])]
}
