// Looks up nginx's directives: the contexts that each is allowed in, how many arguments it takes, and in which
// arguments variables expand. Used to check configurations and snippets, and to escape arguments.

import type { ArgumentPosition } from './argument-position.ts'
import { directiveTable } from './directive-table.ts'
import { rareDirectives } from './rare-directives.ts'

/**
 * An nginx context, as one letter: `M` main, `E` events, `H` http, `S` server, `L` location, `J` an `if` block in a
 * server, `I` an `if` block in a location, `X` limit_except, `U` upstream, `T` stream, `V` stream server, `W` stream
 * upstream.
 */
export type NginxContext = 'M' | 'E' | 'H' | 'S' | 'L' | 'J' | 'I' | 'X' | 'U' | 'T' | 'V' | 'W'

/**
 * The syntax of one directive: the letters of its allowed contexts, and its minimum and maximum number of arguments.
 */
export interface DirectiveRule {
  readonly contexts: string
  readonly minArgs: number
  readonly maxArgs: number
  readonly isBlock: boolean
  /** Whether the directive takes a single argument, `on` or `off`. */
  readonly isFlag: boolean
}

/** Returns the syntax of a directive, or `undefined` for an unknown name. */
export function directiveRule(name: string): DirectiveRule | undefined {
  const cached = ruleCache.get(name)
  if (cached !== undefined) return cached
  const row = Object.hasOwn(directiveTable, name) ? directiveTable[name] : rareDirectives.get(name)
  if (row === undefined) return undefined
  const rule = parseTableRow(row)
  ruleCache.set(name, rule)
  return rule
}

/**
 * Reports whether nginx expands variables in this argument. For a directive that is not listed below, expansion is
 * assumed, which is safe because a literal `$` is then escaped.
 */
export function expandsVariables({ directive, index, parent }: ArgumentPosition): boolean {
  // Among the key-value blocks, only `map` expands variables, and only in an entry's value. An entry is treated as a
  // directive named after its key, so its value has index 0.
  if (parent === 'map') return directive === 'default' || index === 0
  if (keyValueBlocks.has(parent)) return false
  const literalIndexes = literalArguments[directive]
  if (literalIndexes === undefined) return true
  return literalIndexes !== 'all' && !literalIndexes.includes(index)
}

/** Reports whether a block contains key-value entries instead of directives, as `map` and `geo` do. */
export function isKeyValueBlock(blockName: string): boolean {
  return keyValueBlocks.has(blockName)
}

const keyValueBlocks: ReadonlySet<string> = new Set(['map', 'geo', 'geoip2', 'types', 'split_clients', 'charset_map'])

// For each directive, the indexes of the arguments in which `$` is a literal character. The `if` directive needs no
// entry: its comparisons with `=` expand variables, and its patterns are passed as `regex` arguments, which are never
// escaped.
const literalArguments: { readonly [name: string]: 'all' | readonly number[] } = {
  location: 'all',
  server_name: 'all',
  rewrite: [0],
  listen: 'all',
  upstream: 'all',
  server: 'all',
  include: 'all',
  load_module: 'all',
  user: 'all',
  pid: 'all',
  error_log: 'all',
  proxy_hide_header: 'all',
  proxy_pass_header: 'all',
  grpc_hide_header: 'all',
  fastcgi_hide_header: 'all',
  add_header: [0],
  proxy_set_header: [0],
  grpc_set_header: [0],
  allow: 'all',
  deny: 'all',
  ssl_ciphers: 'all',
  ssl_client_certificate: 'all',
  ssl_crl: 'all',
  ssl_dhparam: 'all',
  proxy_ssl_trusted_certificate: 'all',
  proxy_ssl_ciphers: 'all',
  lua_package_path: 'all',
  lua_package_cpath: 'all',
  gzip_types: 'all',
  brotli_types: 'all',
  geoip2: 'all',
  modsecurity_rules: 'all',
  modsecurity_rules_file: 'all',
  set_real_ip_from: 'all',
  real_ip_header: 'all',
}

const ruleCache = new Map<string, DirectiveRule>()

/**
 * Parses a row of `directiveTable`, such as `MHSLTV 1-`: the contexts, the number of arguments, and `{` for a block.
 * The number is exact (`2`), a range (`1-3`), a minimum (`1-`), or `flag` for one `on` or `off`.
 */
function parseTableRow(row: string): DirectiveRule {
  const [contexts = '', count = '', mark = ''] = row.split(' ')
  const isFlag = count === 'flag'
  const [minArgs = '1', maxArgs = minArgs] = isFlag ? ['1'] : count.split('-')
  return {
    contexts,
    minArgs: Number(minArgs),
    maxArgs: maxArgs === '' ? Number.MAX_SAFE_INTEGER : Number(maxArgs),
    isBlock: mark === '{',
    isFlag,
  }
}
