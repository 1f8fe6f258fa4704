// Parses the `forward` directive and its upstream addresses, for forward.ts (CoreDNS plugin/forward/setup.go).
// The syntax is `forward FROM TO... { PROPERTIES }`. `input.fail` rejects the Corefile, and `input.failPlain` does so
// without a file position. Neither throws, so parsing continues with a default. COMPAT marks behaviour that exists only
// to match CoreDNS.

import { printGoDuration } from '@kubewire/kube-model'
import { noArguments, oneArgument, oneOrMoreArguments } from '../../chain/arity.ts'
import type { ConfigureInput, PropertySpec } from '../../chain/plugin-definition.ts'
import type { ExchangeOptions, Upstream } from '../../chain/ports.ts'
import type { Directive, DirectiveToken } from '../../corefile/directive.ts'
import { parseZones } from '../../corefile/zones.ts'
import { parseGoIp } from '../../kube/go-ip.ts'
import type { Name } from '../../message/name.ts'
import { rcode } from '../../message/record-types.ts'
import { parseRcodeMnemonic } from '../shared/mnemonics.ts'
import { durationArgument, integerArgument, parseIntegerOrError, pathAtRoot } from '../shared/zone-arguments.ts'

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

/**
 * The properties of a `forward` block, with their minimum and maximum number of arguments. With
 * `readsExtraArgumentAsProperty`, an extra argument is reported as an unknown property, as in CoreDNS.
 */
export const forwardProperties: { readonly [name: string]: PropertySpec } = {
  except: { ...oneOrMoreArguments, syntax: 'ZONES...', summary: 'Names that are not forwarded.' },
  force_tcp: { ...noArguments, syntax: '', summary: 'Always uses TCP to the upstream.' },
  prefer_udp: { ...noArguments, syntax: '', summary: 'Tries UDP first, even for queries received over TCP.' },
  expire: { ...oneArgument, syntax: 'DURATION', summary: 'Idle time after which a connection is closed, default 10s.' },
  max_age: { ...oneArgument, syntax: 'DURATION', summary: 'Age after which a connection is no longer reused.' },
  max_fails: {
    ...oneArgument,
    readsExtraArgumentAsProperty: true,
    syntax: 'N',
    summary: 'Failed health checks in a row before an upstream is unhealthy, default 2.',
  },
  max_connect_attempts: {
    ...oneArgument,
    readsExtraArgumentAsProperty: true,
    syntax: 'N',
    summary: 'Attempts for one query, default two per upstream.',
  },
  max_idle_conns: {
    ...oneArgument,
    readsExtraArgumentAsProperty: true,
    syntax: 'N',
    summary: 'Idle connections kept, 0 without limit.',
  },
  read_timeout: {
    ...oneArgument,
    readsExtraArgumentAsProperty: true,
    syntax: 'DURATION',
    summary: 'Timeout for one upstream response, default 2s.',
  },
  tls: { min: 0, max: 3, syntax: '[CERT KEY [CA]]', summary: 'Certificates for tls:// and https:// upstreams.' },
  tls_servername: {
    ...oneArgument,
    readsExtraArgumentAsProperty: true,
    syntax: 'NAME',
    summary: 'Name in the certificate of the upstream.',
  },
  policy: { ...oneArgument, syntax: 'random|round_robin|sequential', summary: 'Order of upstreams.' },
  health_check: {
    min: 1,
    max: 4,
    syntax: 'DURATION [no_rec] [domain NAME]',
    summary: 'Interval of health checks, default 0.5s.',
  },
  max_concurrent: {
    ...oneArgument,
    readsExtraArgumentAsProperty: true,
    syntax: 'N',
    summary: 'Maximum concurrent queries; further ones get REFUSED.',
  },
  next: {
    ...oneOrMoreArguments,
    syntax: 'RCODE...',
    summary: 'Response codes that pass the query to the next forward directive.',
  },
  next_on_nodata: { ...noArguments, syntax: '', summary: 'NODATA passes the query to the next forward directive.' },
  failfast_all_unhealthy_upstreams: {
    ...noArguments,
    syntax: '',
    summary: 'Answers SERVFAIL immediately when all upstreams are unhealthy.',
  },
  failover: {
    ...oneOrMoreArguments,
    syntax: 'RCODE...',
    summary: 'Response codes after which the next upstream is tried.',
  },
  resolver: { ...oneOrMoreArguments, syntax: 'IP...', summary: 'Servers that resolve host names of upstreams.' },
  source_address: {
    ...oneArgument,
    readsExtraArgumentAsProperty: true,
    syntax: 'IP',
    summary: 'Address queries are sent from.',
  },
  doh_method: { ...oneArgument, syntax: 'GET|POST', summary: 'HTTP method for https:// upstreams.' },
}

/** The maximum number of upstreams in one directive. */
const maxUpstreams = 15

const defaultPorts = { dns: 53, tls: 853, https: 443 }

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
  const lines = (name: string): Directive[] => (directive.block ?? []).filter((line) => line.name.text === name)
  // The first argument of a property. If the property is repeated, the last line wins.
  const arg = (name: string): DirectiveToken | undefined => lines(name).pop()?.args[0]
  const tlsPaths = lines('tls')
    .pop()
    ?.args.map(({ text }) => pathAtRoot(input.block.root, text))
  const attempts = unsignedInteger(input, arg('max_connect_attempts'))
  const tlsServerName = arg('tls_servername')?.text
  const sourceAddress = arg('source_address')?.text
  if (sourceAddress !== undefined && parseGoIp(sourceAddress) === undefined) {
    inputWithPosition.fail(`invalid IP address: ${sourceAddress}`, arg('source_address') ?? directive.end)
  }
  const expireMs = nonNegativeDuration(input, arg('expire'), 'expire') ?? 10_000
  const maxAgeMs = nonNegativeDuration(input, arg('max_age'), 'max_age') ?? 0
  if (maxAgeMs > 0 && maxAgeMs < expireMs) {
    const [age, expire] = [maxAgeMs, expireMs].map(printGoDuration)
    input.fail(`max_age (${age}) must not be less than expire (${expire})`, directive.end)
  }
  const rcodes = (name: string): number[] => lines(name).flatMap((line) => line.args.flatMap((a) => rcodeOf(input, a)))
  return {
    from: zones?.[0] ?? '.',
    except: lines('except').flatMap((line) => line.args.flatMap((a) => parseZones(a.text) ?? [])),
    to: to.map((token) => token.text),
    root: input.block.root,
    forceTcp: lines('force_tcp').length > 0,
    preferUdp: lines('prefer_udp').length > 0,
    expireMs,
    maxAgeMs,
    maxFails: unsignedInteger(input, arg('max_fails')) ?? 2,
    ...(attempts === undefined ? {} : { maxConnectAttempts: attempts }),
    maxIdle: nonNegativeInteger(input, arg('max_idle_conns'), 'max_idle_conns') ?? 0,
    readTimeoutMs: readTimeoutOf(input, arg('read_timeout')),
    ...(tlsPaths === undefined ? {} : { tls: tlsFiles(tlsPaths) }),
    ...(tlsServerName === undefined ? {} : { tlsServerName }),
    policy: policyOf(inputWithPosition, arg('policy')),
    healthCheck: healthCheckOf(inputWithPosition, lines('health_check').pop()),
    maxConcurrent: nonNegativeInteger(input, arg('max_concurrent'), 'max_concurrent') ?? 0,
    nextRcodes: rcodes('next'),
    nextOnNodata: lines('next_on_nodata').length > 0,
    failsFast: lines('failfast_all_unhealthy_upstreams').length > 0,
    failoverRcodes: failoverOf(input, rcodes('failover')),
    resolvers: lines('resolver').flatMap((line) => line.args.map((a) => resolverOf(input, a))),
    ...(sourceAddress === undefined ? {} : { sourceAddress }),
    method: methodOf(input, arg('doh_method')),
  }
}

/**
 * Parses a TO argument that is an IP address with an optional scheme and port. Returns `undefined` for anything else,
 * such as a file or a host name.
 */
export function parseUpstream(text: string): Upstream | undefined {
  // A TLS server name follows a `%`, before the port and any closing bracket. Move it to the end, so that the address
  // and port can be parsed together: `[::1%dns.example]:853` becomes `[::1]:853%dns.example`.
  const reordered = text.replace(/%([^%:\]]+)(\]?(?::[0-9]+)?)$/, '$2%$1')
  // `[SCHEME://]HOST[:PORT][%SERVER_NAME]`
  const [, scheme = 'dns', hostAndPort = '', serverName] =
    /^(?:([a-z0-9]+):\/\/)?(.*?)(?:%([^%]+))?$/s.exec(reordered) ?? []
  if (scheme !== 'dns' && scheme !== 'tls' && scheme !== 'https') return undefined
  const { host, portText } = splitHostAndPort(hostAndPort)
  const address = parseGoIp(host)
  if (address === undefined) return undefined
  const port = portText === undefined ? defaultPorts[scheme] : Number(portText)
  return { transport: scheme, address, port, ...(serverName === undefined ? {} : { serverName }) }
}

/** Splits `[IPV6]:PORT` or `IPV4:PORT`. The port is optional, and an IPv6 address without brackets cannot have one. */
function splitHostAndPort(text: string): { host: string; portText: string | undefined } {
  const match = /^\[([0-9a-fA-F:.]+)\](?::([0-9]+))?$/.exec(text) ?? /^([0-9.]+)(?::([0-9]+))?$/.exec(text)
  return { host: match?.[1] ?? text, portText: match?.[2] }
}

/** Returns the host name in a TO argument, or `undefined` for an IP address or other text, such as an absolute path. */
export function upstreamHost(to: string): string | undefined {
  const host = /^(?:[a-z0-9]+:\/\/)?([A-Za-z0-9_.-]+)(?::[0-9]+)?(?:%[^%]+)?$/.exec(to)?.[1]
  return host === undefined || parseUpstream(to) !== undefined ? undefined : host
}

/**
 * Returns the upstream for a TO argument whose `host` resolved to `address`. For TLS and HTTPS, `serverName` is the
 * name to verify in the certificate, unless the argument has its own `%SERVER_NAME`.
 */
export function upstreamAt(to: string, host: string, address: string, serverName: string): Upstream | undefined {
  const literal = address.includes(':') ? `[${address}]` : address
  const upstream = parseUpstream(to.replace(host, literal))
  return upstream === undefined || upstream.transport === 'dns' ? upstream : { serverName, ...upstream }
}

/**
 * Returns the upstream host names that must be resolved before a `forward` directive starts, each with the resolvers to
 * use.
 */
export function forwardHosts({ to, resolvers }: ForwardConfig): { host: string; resolvers: readonly string[] }[] {
  const hosts = to.map(upstreamHost).filter((host) => host !== undefined)
  return hosts.map((host) => ({ host, resolvers }))
}

/** Names the arguments of `tls`, which are none, `CA`, `CERT KEY` or `CERT KEY CA` (CoreDNS plugin/pkg/tls). */
function tlsFiles([first, second, third]: readonly string[]): NonNullable<ForwardConfig['tls']> {
  if (first === undefined) return {}
  if (second === undefined) return { ca: first }
  return third === undefined ? { cert: first, key: second } : { cert: first, key: second, ca: third }
}

function failoverOf(input: ConfigureInput, codes: readonly number[]): readonly number[] {
  if (codes.includes(rcode.NOERROR)) input.failPlain('NoError cannot be used in failover')
  return codes
}

function resolverOf(input: ConfigureInput, token: DirectiveToken): string {
  if (parseUpstream(token.text) === undefined) {
    input.fail(`resolver must be an IP address or IP:port: ${JSON.stringify(token.text)}`, token)
  }
  return token.text
}

function methodOf(input: ConfigureInput, token: DirectiveToken | undefined): 'GET' | 'POST' {
  if (token !== undefined && token.text !== 'GET' && token.text !== 'POST') {
    input.fail('doh_method must be either POST or GET', token)
  }
  return token?.text === 'GET' ? 'GET' : 'POST'
}

function policyOf(input: ConfigureInput, token: DirectiveToken | undefined): ForwardPolicy {
  const text = token?.text ?? 'random'
  if (text === 'random' || text === 'round_robin' || text === 'sequential') return text
  if (token !== undefined) input.fail(`unknown policy '${text}'`, token)
  return 'random'
}

/** Parses `health_check DURATION [no_rec] [domain NAME]`. */
function healthCheckOf(inputWithPosition: ConfigureInput, line: Directive | undefined): ForwardConfig['healthCheck'] {
  const input = withoutPositions(inputWithPosition)
  const [interval, ...options] = line?.args ?? []
  let recursionDesired = true
  let domain: Name = '.'
  for (let option = options.shift(); option !== undefined; option = options.shift()) {
    if (option.text === 'no_rec') recursionDesired = false
    else if (option.text === 'domain') domain = domainOf(inputWithPosition, option, options.shift())
    else input.failPlain(`health_check: unknown option ${option.text}`)
  }
  const intervalMs = nonNegativeDuration(input, interval, 'health_check') ?? 500
  return { intervalMs, recursionDesired, domain }
}

function domainOf(input: ConfigureInput, keyword: DirectiveToken, name: DirectiveToken | undefined): Name {
  if (name === undefined) {
    input.fail("Wrong argument count or unexpected line ending after 'domain'", keyword)
    return '.'
  }
  const zone = parseZones(name.text)?.[0]
  if (zone === undefined) input.failPlain(`health_check: invalid domain name ${name.text}`)
  return zone ?? '.'
}

function readTimeoutOf(input: ConfigureInput, token: DirectiveToken | undefined): number {
  const ms = durationArgument(input, token) ?? 2000
  if (ms <= 0) input.failPlain(`read_timeout must be positive: ${printGoDuration(ms)}`)
  return ms
}

function rcodeOf(input: ConfigureInput, token: DirectiveToken): number[] {
  const code = parseRcodeMnemonic(token.text.toUpperCase())
  if (code === undefined) input.fail(`${token.text} is not a valid rcode`, token)
  return code === undefined ? [] : [code]
}

function nonNegativeDuration(
  input: ConfigureInput,
  token: DirectiveToken | undefined,
  name: string,
): number | undefined {
  const ms = durationArgument(input, token)
  if (ms !== undefined && ms < 0 && token !== undefined) input.fail(`${name} can't be negative: ${token.text}`, token)
  return ms
}

function nonNegativeInteger(
  input: ConfigureInput,
  token: DirectiveToken | undefined,
  name: string,
): number | undefined {
  const value = integerArgument(input, token)
  if (value !== undefined && value < 0 && token !== undefined) input.fail(`${name} can't be negative: ${value}`, token)
  return value
}

/** Parses a 32-bit unsigned integer. Unlike `nonNegativeInteger`, it fails with the message of Go's ParseUint. */
function unsignedInteger(input: ConfigureInput, token: DirectiveToken | undefined): number | undefined {
  if (token === undefined) return undefined
  const parsed = parseIntegerOrError(token.text, 'ParseUint', 32)
  if (typeof parsed === 'number') return parsed
  input.fail(parsed, token)
  return undefined
}
