// Splits the output of `nft list` into nested blocks: tables, and the chains, sets and maps in them. parse-ruleset.ts
// then interprets their lines.

/** A table, chain, set or map. `head` is the text before `{`, and `isClosed` is false if the listing ends early. */
export interface NftBlock {
  readonly head: string
  readonly lines: string[]
  readonly blocks: NftBlock[]
  isClosed: boolean
}

// Splits the listing into nested `{ … }` blocks. Indentation is ignored, because pasted listings often lose it.
export function parseBlocks(text: string): readonly NftBlock[] {
  const tables: NftBlock[] = []
  // The stack of blocks that have not been closed yet.
  let openBlocks: NftBlock[] = []
  for (const line of splitListingLines(text)) {
    const parent = openBlocks.at(-1)
    if (line.endsWith(' {')) {
      const block: NftBlock = { head: line.slice(0, -2).replaceAll('"', ''), lines: [], blocks: [], isClosed: false }
      const isTable = line.startsWith('table ')
      if (isTable) {
        tables.push(block)
        openBlocks = []
      } else {
        parent?.blocks.push(block)
        // A block nested in a chain or set is also recorded there as a line, which is later treated as unsupported.
        if (openBlocks.length > 1) parent?.lines.push(line)
      }
      openBlocks.push(block)
    } else if (line === '}' && parent !== undefined) {
      parent.isClosed = true
      openBlocks.pop()
    } else parent?.lines.push(line)
  }
  return tables
}

/**
 * Splits the listing into trimmed lines. It joins element lists that continue after a comma, and removes `#` comments
 * and `comment` lines.
 */
function splitListingLines(text: string): readonly string[] {
  return text
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll(/,[ \t]*\n/g, ', ')
    .split('\n')
    .map((line) => withoutHashComment(line).replaceAll(/\s+/g, ' ').trim())
    .filter((line) => line !== '' && !line.startsWith('comment "'))
}

/** Removes everything from a `#` that is outside quotes. */
function withoutHashComment(line: string): string {
  return line.replaceAll(/("[^"]*")|#.*/g, '$1')
}
