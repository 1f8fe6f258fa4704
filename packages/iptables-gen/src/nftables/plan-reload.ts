// Plans one nftables transaction that turns kube-proxy's installed table, as printed by `nft list ruleset`, into the
// desired table. Where possible it edits the table in place, which preserves session affinity: the sets that record
// each endpoint's clients keep their elements.

import { diffNftListing } from './diff-listing.ts'
import { parseNftListing } from './parse-listing.ts'
import { planNft } from './plan-load.ts'
import { type NftTable, nftTableName } from './table.ts'

/**
 * Returns the input for `nft -f`, or an empty string if nothing differs. If the table is missing or cannot be edited in
 * place, it returns `printFullReplacement(wanted)`, which must replace the whole table. Session affinity is then lost.
 */
export function planNftReload(
  listing: string,
  wanted: NftTable,
  printFullReplacement: (wanted: NftTable) => string,
): string {
  const { family } = wanted
  // Matches kube-proxy's table in the listing, from its `table` line to the first unindented `}`.
  const proxyTablePattern = new RegExp(`^table ${family === 4 ? 'ip' : 'ip6'} ${nftTableName} \\{\\n[^]*?^\\}`, 'm')
  const text = proxyTablePattern.exec(listing)?.[0] ?? ''
  const listed = parseNftListing(withNumericPriorities(text))
  // A dormant table is disabled, and editing its contents would not enable it.
  const isEditable = Object.keys(listed.chains).length > 0 && !/^\tflags .*dormant/m.test(text)
  // `diffNftListing` returns `undefined` if a base chain, set or map exists with a different type.
  const changes = isEditable ? diffNftListing(listed, wanted) : undefined
  if (changes === undefined) return printFullReplacement(wanted)
  // Do not print rules inside `add chain`, because older versions of nft reject that syntax.
  return planNft(changes, { family, takesRulesInChains: false })
    .map((step) => step.text())
    .join('')
}

/** From nft(8), "Standard priority names". */
const priorities: { readonly [name: string]: number } = { dstnat: -100, filter: 0, srcnat: 100 }

/** Converts named priorities to numbers. Without `-y`, nft prints a priority such as -10 as `filter - 10`. */
function withNumericPriorities(text: string): string {
  return text.replaceAll(
    / priority (dstnat|filter|srcnat)(?: ([+-]) (\d+))?;/g,
    (_, name: string, sign = '+', offset = '0') => ` priority ${(priorities[name] ?? 0) + Number(sign + offset)};`,
  )
}
