// Parses the `forward` directive, for forward.ts (CoreDNS plugin/forward/setup.go).
// The syntax is `forward FROM TO... { PROPERTIES }`. `input.fail` rejects the Corefile, and `input.failPlain` does so
// without a file position. Neither throws, so parsing continues with a default. COMPAT marks behaviour that exists only
// to match CoreDNS.

import { printGoDuration } from '@kubewire/kube-model'
import type { ConfigureInput } from '../../chain/plugin-definition.ts'
import type { ExchangeOptions } from '../../chain/ports.ts'
import type { Directive, DirectiveToken } from '../../corefile/directive.ts'
import { parseZones } from '../../corefile/zones.ts'
import { parseGoIp } from '../../kube/go-ip.ts'
import type { Name } from '../../message/name.ts'
import { rcode } from '../../message/record-types.ts'
import { parseRcodeMnemonic } from '../shared/mnemonics.ts'
import { parseIntegerOrError, readDurationArgument, readIntegerArgument } from '../shared/number-arguments.ts'
import { pathAtRoot } from '../shared/zone-arguments.ts'
import { parseUpstream, upstreamHostNameOf } from './upstream-address.ts'

/** How the next upstream is chosen. */
export type ForwardPolicy = 'random' | 'round_robin' | 'sequential'

/** The settings of one `forward` directive. Times are in milliseconds. */
export interface ForwardConfig {
  /** The zone whose queries are forwarded. */
  readonly from: Name
  readonly except: readonly Name[]
  /** The TO arguments as written. Files and host names are not resolved yet. */
  readonly to: readonly string[]
  /** The base directory of relative paths in `to`. */
  readonly root: string
  readonly forceTcp: boolean
  readonly preferUdp: boolean
  /** How long an idle connection is kept. */
  readonly expireMs: number
  /** The maximum age at which a connection is reused. 0 means no limit. */
  readonly maxAgeMs: number
  /** An upstream is unhealthy after more than this many failed health checks. 0 means that it never is. */
  readonly maxFails: number
  readonly maxConnectAttempts?: number
  /** The maximum number of idle connections. 0 means no limit. */
  readonly maxIdle: number
  readonly readTimeoutMs: number
  readonly tls?: NonNullable<ExchangeOptions['tls']>
  readonly tlsServerName?: string
  readonly policy: ForwardPolicy
  readonly healthCheck: { readonly intervalMs: number; readonly recursionDesired: boolean; readonly domain: Name }
  /** The maximum number of concurrent queries. 0 means no limit. */
  readonly maxConcurrent: number
  /** The response codes that pass the query to the next `forward` directive. */
  readonly nextRcodes: readonly number[]
  readonly nextOnNodata: boolean
  /** Whether to answer SERVFAIL at once when all upstreams are unhealthy. */
  readonly failsFast: boolean
  /** The response codes after which the next upstream is tried. */
  readonly failoverRcodes: readonly number[]
  /** The name servers that resolve the host names in `to`. If empty, the system's are used. */
  readonly resolvers: readonly string[]
  readonly sourceAddress?: string
  /** The HTTP method for DNS over HTTPS. */
  readonly method: 'GET' | 'POST'
}

/** The maximum number of upstreams in one directive. */
const maxUpstreams = 15

/** Returns an input whose `fail` omits the file position. */
function withoutPositions(input: ConfigureInput): ConfigureInput {
  return { ...input, fail: (text) => input.failPlain(text) }
}

/** Parses one `forward` directive. */
export function configureForward(inputWithPosition: ConfigureInput, directive: Directive): ForwardConfig {
  // COMPAT: most errors of this plugin have no file position, and use `input`. The few that have one in CoreDNS use
  // `inputWithPosition`.
  const input = withoutPositions(inputWithPosition)
  const [from, ...to] = directive.args
  const zones = parseZones(from?.text ?? '')
  if (zones === undefined || zones[0] === undefined) input.fail(`unable to normalize '${from?.text}'`, directive.end)
  if (to.length > maxUpstreams) input.fail(`more than ${maxUpstreams} TOs configured: ${to.length}`, directive.end)
  const linesNamed = (name: string): Directive[] => (directive.block ?? []).filter((line) => line.name.text === name)
  // The first argument of a property. If the property is repeated, the last line wins.
  const firstArgumentOf = (name: string): DirectiveToken | undefined => linesNamed(name).pop()?.args[0]
  const tlsPaths = linesNamed('tls')
    .pop()
    ?.args.map(({ text }) => pathAtRoot(input.block.root, text))
  const attempts = parseUint32(input, firstArgumentOf('max_connect_attempts'))
  const tlsServerName = firstArgumentOf('tls_servername')?.text
  const sourceAddress = firstArgumentOf('source_address')?.text
  if (sourceAddress !== undefined && parseGoIp(sourceAddress) === undefined) {
    inputWithPosition.fail(`invalid IP address: ${sourceAddress}`, firstArgumentOf('source_address') ?? directive.end)
  }
  const expireMs = parseNonNegativeDuration(input, firstArgumentOf('expire'), 'expire') ?? 10_000
  const maxAgeMs = parseNonNegativeDuration(input, firstArgumentOf('max_age'), 'max_age') ?? 0
  if (maxAgeMs > 0 && maxAgeMs < expireMs) {
    const [age, expire] = [maxAgeMs, expireMs].map(printGoDuration)
    input.fail(`max_age (${age}) must not be less than expire (${expire})`, directive.end)
  }
  const rcodes = (name: string): number[] =>
    linesNamed(name).flatMap((line) => line.args.flatMap((a) => parseRcode(input, a)))
  return {
    from: zones?.[0] ?? '.',
    except: linesNamed('except').flatMap((line) => line.args.flatMap((a) => parseZones(a.text) ?? [])),
    to: to.map((token) => token.text),
    root: input.block.root,
    forceTcp: linesNamed('force_tcp').length > 0,
    preferUdp: linesNamed('prefer_udp').length > 0,
    expireMs,
    maxAgeMs,
    maxFails: parseUint32(input, firstArgumentOf('max_fails')) ?? 2,
    ...(attempts === undefined ? {} : { maxConnectAttempts: attempts }),
    maxIdle: parseNonNegativeInteger(input, firstArgumentOf('max_idle_conns'), 'max_idle_conns') ?? 0,
    readTimeoutMs: parseReadTimeout(input, firstArgumentOf('read_timeout')),
    ...(tlsPaths === undefined ? {} : { tls: tlsFiles(tlsPaths) }),
    ...(tlsServerName === undefined ? {} : { tlsServerName }),
    policy: parsePolicy(inputWithPosition, firstArgumentOf('policy')),
    healthCheck: parseHealthCheck(inputWithPosition, linesNamed('health_check').pop()),
    maxConcurrent: parseNonNegativeInteger(input, firstArgumentOf('max_concurrent'), 'max_concurrent') ?? 0,
    nextRcodes: rcodes('next'),
    nextOnNodata: linesNamed('next_on_nodata').length > 0,
    failsFast: linesNamed('failfast_all_unhealthy_upstreams').length > 0,
    failoverRcodes: checkFailoverRcodes(input, rcodes('failover')),
    resolvers: linesNamed('resolver').flatMap((line) => line.args.map((a) => parseResolver(input, a))),
    ...(sourceAddress === undefined ? {} : { sourceAddress }),
    method: parseDohMethod(input, firstArgumentOf('doh_method')),
  }
}

/**
 * Returns the upstream host names that must be resolved before a `forward` directive starts, each with the resolvers to
 * use.
 */
export function forwardHosts({ to, resolvers }: ForwardConfig): { host: string; resolvers: readonly string[] }[] {
  const hosts = to.map(upstreamHostNameOf).filter((host) => host !== undefined)
  return hosts.map((host) => ({ host, resolvers }))
}

/** Names the arguments of `tls`, which are none, `CA`, `CERT KEY` or `CERT KEY CA` (CoreDNS plugin/pkg/tls). */
function tlsFiles([first, second, third]: readonly string[]): NonNullable<ForwardConfig['tls']> {
  if (first === undefined) return {}
  if (second === undefined) return { ca: first }
  return third === undefined ? { cert: first, key: second } : { cert: first, key: second, ca: third }
}

function checkFailoverRcodes(input: ConfigureInput, codes: readonly number[]): readonly number[] {
  if (codes.includes(rcode.NOERROR)) input.failPlain('NoError cannot be used in failover')
  return codes
}

function parseResolver(input: ConfigureInput, token: DirectiveToken): string {
  if (parseUpstream(token.text) === undefined) {
    input.fail(`resolver must be an IP address or IP:port: ${JSON.stringify(token.text)}`, token)
  }
  return token.text
}

function parseDohMethod(input: ConfigureInput, token: DirectiveToken | undefined): 'GET' | 'POST' {
  if (token !== undefined && token.text !== 'GET' && token.text !== 'POST') {
    input.fail('doh_method must be either POST or GET', token)
  }
  return token?.text === 'GET' ? 'GET' : 'POST'
}

function parsePolicy(inputWithPosition: ConfigureInput, token: DirectiveToken | undefined): ForwardPolicy {
  const text = token?.text ?? 'random'
  if (text === 'random' || text === 'round_robin' || text === 'sequential') return text
  if (token !== undefined) inputWithPosition.fail(`unknown policy '${text}'`, token)
  return 'random'
}

/** Parses `health_check DURATION [no_rec] [domain NAME]`. */
function parseHealthCheck(
  inputWithPosition: ConfigureInput,
  line: Directive | undefined,
): ForwardConfig['healthCheck'] {
  const input = withoutPositions(inputWithPosition)
  const [interval, ...options] = line?.args ?? []
  let recursionDesired = true
  let domain: Name = '.'
  for (let option = options.shift(); option !== undefined; option = options.shift()) {
    if (option.text === 'no_rec') recursionDesired = false
    else if (option.text === 'domain') domain = parseHealthCheckDomain(inputWithPosition, option, options.shift())
    else input.failPlain(`health_check: unknown option ${option.text}`)
  }
  const intervalMs = parseNonNegativeDuration(input, interval, 'health_check') ?? 500
  return { intervalMs, recursionDesired, domain }
}

function parseHealthCheckDomain(
  inputWithPosition: ConfigureInput,
  keyword: DirectiveToken,
  name: DirectiveToken | undefined,
): Name {
  if (name === undefined) {
    inputWithPosition.fail("Wrong argument count or unexpected line ending after 'domain'", keyword)
    return '.'
  }
  const zone = parseZones(name.text)?.[0]
  if (zone === undefined) inputWithPosition.failPlain(`health_check: invalid domain name ${name.text}`)
  return zone ?? '.'
}

function parseReadTimeout(input: ConfigureInput, token: DirectiveToken | undefined): number {
  const ms = readDurationArgument(input, token) ?? 2000
  if (ms <= 0) input.failPlain(`read_timeout must be positive: ${printGoDuration(ms)}`)
  return ms
}

function parseRcode(input: ConfigureInput, token: DirectiveToken): number[] {
  const code = parseRcodeMnemonic(token.text.toUpperCase())
  if (code === undefined) input.fail(`${token.text} is not a valid rcode`, token)
  return code === undefined ? [] : [code]
}

function parseNonNegativeDuration(
  input: ConfigureInput,
  token: DirectiveToken | undefined,
  name: string,
): number | undefined {
  const ms = readDurationArgument(input, token)
  if (ms !== undefined && ms < 0 && token !== undefined) input.fail(`${name} can't be negative: ${token.text}`, token)
  return ms
}

function parseNonNegativeInteger(
  input: ConfigureInput,
  token: DirectiveToken | undefined,
  name: string,
): number | undefined {
  const value = readIntegerArgument(input, token)
  if (value !== undefined && value < 0 && token !== undefined) input.fail(`${name} can't be negative: ${value}`, token)
  return value
}

/** Parses a 32-bit unsigned integer. Unlike `parseNonNegativeInteger`, it fails with the message of Go's ParseUint. */
function parseUint32(input: ConfigureInput, token: DirectiveToken | undefined): number | undefined {
  if (token === undefined) return undefined
  const parsed = parseIntegerOrError(token.text, 'ParseUint', 32)
  if (typeof parsed === 'number') return parsed
  input.fail(parsed, token)
  return undefined
}
