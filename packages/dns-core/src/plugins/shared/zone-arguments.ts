// Helpers that many plugins share for their Corefile arguments: zones, `fallthrough` and file paths.

import type { ConfigureInput } from '../../chain/plugin-definition.ts'
import type { Directive, DirectiveToken } from '../../corefile/directive.ts'
import { parseZones } from '../../corefile/zones.ts'
import { foldName, isUnder, type Name } from '../../message/name.ts'

/** Returns the zones in `args`, or the server block's zones if there are no arguments. */
export function zonesOrBlockDefault(input: ConfigureInput, args: readonly DirectiveToken[]): readonly Name[] {
  return args.length === 0 ? input.block.zones : parseZoneArguments(args)
}

/** Parses arguments as zones. COMPAT: an invalid zone is silently ignored (CoreDNS plugin/normalize.go). */
export function parseZoneArguments(args: readonly DirectiveToken[]): readonly Name[] {
  return args.flatMap((arg) => parseZones(arg.text) ?? [])
}

/**
 * Resolves a relative path against `root`, the server block's base directory. If `root` is empty, the path stays
 * relative to the working directory.
 */
export function pathAtRoot(root: string, path: string): string {
  return path.startsWith('/') || root === '' ? path : `${root}/${path}`
}

/**
 * Returns the zones of a `fallthrough` line, or the root zone if it has no arguments. Unknown names in these zones go
 * to the next plugin.
 */
export function fallthroughZones(line: Directive): readonly Name[] {
  return line.args.length === 0 ? ['.'] : parseZoneArguments(line.args)
}

/** Reports whether a name is in one of the `fallthrough` zones. */
export function fallsThrough(zones: readonly Name[], name: Name): boolean {
  return zones.some((zone) => isUnder(zone, foldName(name)))
}
