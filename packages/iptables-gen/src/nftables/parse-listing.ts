// Parses the output of `nft -s -y list table`, so that the installed table can be compared with the desired one. (`-s`
// omits counter values, and `-y` prints priorities as numbers.) Chain and set comments and the size of dynamic sets are
// dropped, because they vary with the kernel.

import type { ListedSet, ListedTable } from './list-table.ts'

/** Parses the listing of one nftables table. Empty text gives an empty table. */
export function parseNftListing(text: string): ListedTable {
  const chains: Record<string, readonly string[]> = {}
  const sets: Record<string, ListedSet> = {}
  const maps: Record<string, ListedSet> = {}
  for (const [, kind = '', name = '', body = ''] of text.matchAll(blockPattern)) {
    if (kind === 'chain') chains[name] = readChain(body)
    else if (kind === 'set') sets[name] = readSet(body)
    else maps[name] = readSet(body)
  }
  return { chains, sets, maps }
}

// Matches a block such as `chain NAME { … }`. nft indents its first and last lines by exactly one tab.
const blockPattern = /^\t(chain|set|map) (\S+) \{\n([\s\S]*?)^\t\}/gm

function readChain(body: string): readonly string[] {
  return body
    .split('\n')
    .map(collapseSpaces)
    .filter((line) => line !== '' && !line.startsWith('comment "'))
}

/** Parses the body of a set or map, such as `type ipv4_addr flags interval elements = { 10.0.0.0/8 }`. */
function readSet(body: string): ListedSet {
  const line = collapseSpaces(body.replaceAll('\n', ' '))
  // A field's value ends at the next keyword, or at the end of the body.
  const field = (name: string): string | undefined =>
    new RegExp(`(?:^| )${name} ([^=]*?)(?= (?:size|flags|timeout|comment|elements)\\b|$)`).exec(line)?.[1]?.trim()
  const elements = /elements = \{ (.*) \}$/.exec(line)?.[1]
  const [flags, timeout] = [field('flags'), field('timeout')]
  return {
    type: field('type(?:of)?') ?? '',
    ...(flags === undefined ? {} : { flags: flags.replaceAll(', ', ',') }),
    ...(timeout === undefined ? {} : { timeout }),
    elements: elements === undefined ? [] : splitElements(elements).sort(),
  }
}

/** Splits a list of elements at the commas that are not inside quotes. */
export function splitElements(text: string): string[] {
  return (text.match(/(?:"[^"]*"|[^,"])+/g) ?? []).map(collapseSpaces).filter((element) => element !== '')
}

function collapseSpaces(text: string): string {
  return text.replaceAll(/\s+/g, ' ').trim()
}
