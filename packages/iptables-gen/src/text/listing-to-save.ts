// Converts `iptables -S` output to the iptables-save format that `parseSave` reads. That output does not name its
// table, so the table is inferred from its built-in chains.

const tableByBuiltInChains: ReadonlyMap<string, string> = new Map([
  ['INPUT FORWARD OUTPUT', 'filter'],
  ['PREROUTING INPUT OUTPUT POSTROUTING', 'nat'],
  ['PREROUTING INPUT FORWARD OUTPUT POSTROUTING', 'mangle'],
  ['PREROUTING OUTPUT', 'raw'],
])

// A table's listing begins with a policy line (`-P`) for each built-in chain, in the order above. So a table starts at
// `-P PREROUTING`, or at a `-P INPUT` that does not directly follow such a line.
const tableStart = /^(?=-P PREROUTING )|(?<!^-P PREROUTING .*\r?\n)^(?=-P INPUT )/m

function tableNameOf(listing: string): string | undefined {
  const builtInChains = [...listing.matchAll(/^-P (\w+)/gm)].map(([, chain]) => chain)
  return tableByBuiltInChains.get(builtInChains.join(' '))
}

/**
 * Converts the output of `iptables -S`, for one table or several concatenated, to the format of iptables-save.
 *
 * @returns `undefined` if the text has no table, if a table cannot be identified by its built-in chains, or if two
 * listings are identified as the same table
 */
export function listingToSave(text: string): string | undefined {
  const listings = text.split(tableStart).filter((part) => /^-[PNA] /m.test(part))
  const names = listings.map(tableNameOf)
  // The security table has the same built-in chains as the filter table, so a second such listing is taken to be it.
  if (names.indexOf('filter') !== names.lastIndexOf('filter')) names[names.lastIndexOf('filter')] = 'security'
  if (names.length === 0 || names.includes(undefined)) return undefined
  const hasDuplicates = new Set(names).size < names.length
  if (hasDuplicates) return undefined
  // iptables-save declares a chain as `:NAME POLICY [PACKETS:BYTES]`, with policy `-` if it is user-defined (`-N`).
  const convertDeclarations = (part: string): string =>
    part.replace(/^-P (\S+) (\S+)/gm, ':$1 $2 [0:0]').replace(/^-N (\S+)/gm, ':$1 - [0:0]')
  return listings.map((part, i) => `*${names[i]}\n${convertDeclarations(part)}\nCOMMIT\n`).join('')
}
