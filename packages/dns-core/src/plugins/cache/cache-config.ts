// Parses the `cache` directive for cache.ts (CoreDNS plugin/cache/setup.go). `input.fail` records an error that rejects
// the Corefile, but does not throw, so parsing continues and its result is then unused.

import { noArguments, oneArgument, oneOrMoreArguments } from '../../chain/arity.ts'
import type { ConfigureInput, PropertySpec } from '../../chain/plugin-definition.ts'
import type { Directive, DirectiveToken } from '../../corefile/directive.ts'
import type { Name } from '../../message/name.ts'
import {
  durationArgument,
  integerArgument,
  parseDurationOrError,
  parseIntegerOrError,
  zonesOrBlock,
} from '../shared/zone-arguments.ts'

/** The capacity and the TTL limits, in seconds, of the success cache or the denial cache (NXDOMAIN and NODATA). */
export interface CacheLimits {
  readonly capacity: number
  readonly maxTtl: number
  readonly minTtl: number
  /** The zones whose replies are not stored (`disable`). */
  readonly except: readonly Name[]
}

/** The settings of `serve_stale`. */
export interface ServeStale {
  /** How long after its expiry an entry may still be served. */
  readonly upToMs: number
  /** Whether a stale entry is served at once (`immediate`), or only after a refresh has failed (`verify`). */
  readonly mode: 'immediate' | 'verify'
  /** How long `verify` waits for the refresh. 0 means no limit. */
  readonly verifyTimeoutMs: number
  /** The TTL of a stale response. */
  readonly ttlSeconds: number
  /** How long to wait after a failed refresh before trying again. */
  readonly recheckMs: number
}

/** The settings of the `cache` directive. */
export interface CacheConfig {
  readonly zones: readonly Name[]
  readonly success: CacheLimits
  readonly denial: CacheLimits
  /** How long SERVFAIL is cached (`servfail`). */
  readonly failSeconds: number
  /** Whether a cached reply keeps its full TTL instead of counting down (`keepttl`). */
  readonly keepsTtl: boolean
  /** An entry with `hits` hits, at most `gapMs` apart, is refreshed when `percent` of its TTL remains. */
  readonly prefetch?: { readonly hits: number; readonly gapMs: number; readonly percent: number }
  readonly stale?: ServeStale
  /** `serve_stale_policy prefer_positive`: a stale success is served in preference to a denial. */
  readonly prefersPositive: boolean
}

/** CoreDNS's default of 10,000, rounded down to a multiple of its 256 shards. */
const defaultCapacity = 9984

export const cacheProperties: { readonly [name: string]: PropertySpec } = {
  success: {
    ...oneOrMoreArguments,
    syntax: 'CAPACITY [TTL] [MINTTL]',
    summary: 'Capacity and TTL limits for positive responses; the default maximum TTL is 3600.',
  },
  denial: {
    ...oneOrMoreArguments,
    syntax: 'CAPACITY [TTL] [MINTTL]',
    summary: 'Capacity and TTL limits for NXDOMAIN and NODATA; the default maximum TTL is 1800.',
  },
  prefetch: { min: 1, max: 3, syntax: 'AMOUNT [DURATION] [PERCENT%]', summary: 'Refreshes popular entries early.' },
  serve_stale: {
    min: 0,
    max: 5,
    syntax: '[DURATION] [immediate [TTL [RECHECK]] | verify [TIMEOUT [TTL [RECHECK]]]]',
    summary: 'Serves expired entries while they are refreshed.',
  },
  serve_stale_policy: {
    ...oneArgument,
    syntax: 'prefer_positive',
    summary: 'Prefers a stale positive response to a negative one.',
  },
  servfail: { ...oneArgument, syntax: 'DURATION', summary: 'How long SERVFAIL is cached, 0 to 5 minutes.' },
  disable: {
    ...oneOrMoreArguments,
    syntax: 'success|denial [ZONES...]',
    summary: 'Disables caching of positive or negative responses in these zones.',
  },
  keepttl: { ...noArguments, syntax: '', summary: 'TTLs do not count down.' },
}

/** Parses `cache [TTL] [ZONES...]` and its block. `TTL` is the maximum TTL, unless `success` or `denial` sets one. */
export function configureCache(input: ConfigureInput): CacheConfig {
  const [directive] = input.directives
  if (directive === undefined) throw new Error('a plugin is configured only where its directive stands')
  const [firstArg, ...otherArgs] = directive.args
  const hasTtl = firstArg !== undefined && /^[+-]?[0-9]+$/.test(firstArg.text)
  const ttl = hasTtl ? parsePositiveTtl(input, firstArg) : undefined
  const linesNamed = (name: string): Directive[] => (directive.block ?? []).filter((line) => line.name.text === name)
  // If a property is repeated, the last line wins. Only `disable` lines accumulate.
  const prefetch = linesNamed('prefetch').pop()
  const stale = linesNamed('serve_stale').pop()
  const policy = linesNamed('serve_stale_policy').pop()
  const hasPreferPositive = prefersPositive(input, policy)
  if (stale === undefined && policy !== undefined) {
    input.fail('serve_stale_policy requires serve_stale', directive.end)
  }
  for (const line of linesNamed('disable')) {
    if (line.args[0]?.text === 'success' || line.args[0]?.text === 'denial') continue
    input.fail('cache type for disable must be "success" or "denial"', line.end)
  }
  return {
    zones: zonesOrBlock(input, hasTtl ? otherArgs : directive.args),
    success: cacheLimitsOf(input, linesNamed, 'success', ttl ?? 3600),
    denial: cacheLimitsOf(input, linesNamed, 'denial', ttl ?? 1800),
    failSeconds: failSeconds(input, linesNamed('servfail').pop()),
    keepsTtl: linesNamed('keepttl').length > 0,
    prefersPositive: hasPreferPositive,
    ...(prefetch === undefined ? {} : { prefetch: prefetchOf(input, prefetch) }),
    ...(stale === undefined ? {} : { stale: staleOf(input, stale) }),
  }
}

function parsePositiveTtl(input: ConfigureInput, token: DirectiveToken | undefined): number | undefined {
  const value = integerArgument(input, token)
  if (value !== undefined && value <= 0 && token !== undefined) {
    input.fail(`cache TTL can not be zero or negative: ${value}`, token)
  }
  return value
}

function cacheLimitsOf(
  input: ConfigureInput,
  linesNamed: (property: string) => readonly Directive[],
  cacheType: 'success' | 'denial',
  defaultMaxTtl: number,
): CacheLimits {
  const except = linesNamed('disable')
    .filter((line) => line.args[0]?.text === cacheType)
    .flatMap((line) => zonesOrBlock(input, line.args.slice(1)))
  const [capacity, max, min] = linesNamed(cacheType).at(-1)?.args ?? []
  const minTtl = integerArgument(input, min) ?? 5
  if (min !== undefined && minTtl < 0) input.fail(`cache min TTL can not be negative: ${minTtl}`, min)
  return {
    // COMPAT: the minimum is 1024, because CoreDNS has 256 shards of at least four entries each (plugin/pkg/cache).
    capacity: Math.max(1024, integerArgument(input, capacity) ?? defaultCapacity),
    maxTtl: parsePositiveTtl(input, max) ?? defaultMaxTtl,
    minTtl,
    except,
  }
}

/** Parses the `servfail` line into seconds. The default is 5. */
function failSeconds(input: ConfigureInput, line: Directive | undefined): number {
  const ms = durationArgument(input, line?.args[0])
  if (ms === undefined || line === undefined) return 5
  if (ms < 0) input.fail('invalid negative ttl for servfail', line.end)
  if (ms > 300_000) input.fail('caching SERVFAIL responses over 5 minutes is not permitted', line.end)
  return ms / 1000
}

function prefersPositive(input: ConfigureInput, line: Directive | undefined): boolean {
  const token = line?.args[0]
  if (token !== undefined && token.text !== 'prefer_positive') {
    input.fail(`invalid serve_stale_policy: ${token.text}`, token)
  }
  return token !== undefined
}

function prefetchOf(input: ConfigureInput, line: Directive): NonNullable<CacheConfig['prefetch']> {
  const [amount, duration, percentage] = line.args
  const hits = integerArgument(input, amount) ?? 0
  if (hits < 0) input.fail(`prefetch amount should be positive: ${hits}`, line.end)
  const percent = percentage === undefined ? 10 : percentOf(input, percentage)
  if (percentage !== undefined && !percentage.text.endsWith('%')) {
    input.fail(`last character of percentage should be \`%\`, but is: '${percentage.text.slice(-1)}'`, percentage)
  } else if (percent < 10 || percent > 90) {
    input.fail(`percentage should fall in range [10, 90]: ${percent}`, line.end)
  }
  return { hits, gapMs: durationArgument(input, duration) ?? 60_000, percent }
}

/** Parses `N%`, or returns NaN. A missing `%` is left for the caller to report. */
function percentOf(input: ConfigureInput, token: DirectiveToken): number {
  // The result is the number, or else the error message of Go's `strconv.Atoi`.
  const parsed = parseIntegerOrError(token.text.replace(/%$/, ''), 'Atoi')
  if (typeof parsed === 'string' && token.text.endsWith('%')) input.fail(parsed, token)
  return typeof parsed === 'string' ? Number.NaN : parsed
}

/**
 * Parses a non-negative duration of `serve_stale` into milliseconds, or returns 0 if the argument is absent. The labels
 * name the argument in the two possible error messages.
 */
function staleDuration(
  input: ConfigureInput,
  token: DirectiveToken | undefined,
  syntaxErrorLabel: string,
  negativeErrorLabel: string,
): number {
  if (token === undefined) return 0
  const parsed = parseDurationOrError(token.text)
  if (typeof parsed === 'string') input.fail(`invalid serve_stale ${syntaxErrorLabel}: ${parsed}`, token)
  else if (parsed < 0) input.fail(`invalid negative ${negativeErrorLabel}`, token)
  return Number(parsed)
}

function staleOf(input: ConfigureInput, line: Directive): ServeStale {
  const [duration, mode, ...rest] = line.args
  const upToMs = durationArgument(input, duration) ?? 3_600_000
  if (upToMs < 0) input.fail('invalid negative duration for serve_stale', line.end)
  const modeName = mode?.text.toLowerCase() ?? 'immediate'
  if (mode !== undefined && !['immediate', 'verify'].includes(modeName)) {
    input.fail(`invalid value for serve_stale refresh mode: ${mode.text}`, mode)
  }
  const isVerify = modeName === 'verify'
  const extra = rest[isVerify ? 3 : 2]
  if (extra !== undefined) input.fail(`Wrong argument count or unexpected line ending after '${extra.text}'`, extra)
  // Only `verify` takes a timeout, which comes before the TTL and the recheck interval.
  const [timeout, ttl, recheck] = isVerify ? rest : [undefined, ...rest]
  return {
    upToMs,
    mode: isVerify ? 'verify' : 'immediate',
    verifyTimeoutMs: staleDuration(input, timeout, 'verify timeout', 'timeout for serve_stale verify'),
    ttlSeconds: Math.floor(staleDuration(input, ttl, 'response TTL', 'response TTL for serve_stale') / 1000),
    recheckMs: staleDuration(input, recheck, 'failure recheck', 'failure recheck for serve_stale'),
  }
}
