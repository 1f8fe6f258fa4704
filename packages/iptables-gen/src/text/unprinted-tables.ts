/**
 * Returns the tables that iptables-save could not print because they contain native nftables rules. iptables-save then
 * exits with 0 and prints only a comment for each, so they would otherwise look empty.
 */
export function unprintedTables(saved: string): readonly string[] {
  return [...saved.matchAll(/^# Table `(\w+)' is incompatible/gm)].map(([, name = '']) => name)
}
