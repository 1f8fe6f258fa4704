// Decodes the FILE of `prometheus { tls FILE }` in a Corefile, and lists the settings that coredns-ts cannot apply. The
// file secures `/metrics`, and has the web configuration format of the Prometheus exporter toolkit.
// Source: exporter-toolkit web/tls_config.go and web/handler.go.

import type { SecureContextOptions, SecureVersion } from 'node:tls'
import { parseGoDuration } from '@kubewire/kube-model'

/** PEM data, given either inline or as a file path. */
export type PemSource = { readonly file: string } | { readonly text: string }

/** The decoded settings of one web configuration file. */
export interface WebSettings {
  /** The certificate and key, or `undefined` for plain HTTP. */
  readonly keyPair: { readonly cert: PemSource; readonly key: PemSource } | undefined
  readonly handshakeOptions: Pick<SecureContextOptions, 'minVersion' | 'maxVersion' | 'ciphers' | 'ecdhCurve'>
  readonly headers: Readonly<Record<string, string>>
  /** Maps user names to bcrypt hashes. If it is empty, no authentication is required. */
  readonly passwordHashByUser: Readonly<Record<string, string>>
  readonly rateLimit: { readonly intervalMs: number; readonly burst: number } | undefined
  /**
   * The keys that cannot be applied. Any of them might restrict access, so all scrapes are denied unless this is empty.
   */
  readonly unsupportedKeys: readonly string[]
}

type Mapping = Readonly<Record<string, unknown>>

// TLS 1.0 and 1.1 are never enabled, so their names map to 1.2.
const tlsVersions = new Map<unknown, SecureVersion>([
  ['TLS10', 'TLSv1.2'],
  ['TLS11', 'TLSv1.2'],
  ['TLS12', 'TLSv1.2'],
  ['TLS13', 'TLSv1.3'],
])
const curves = new Map<unknown, string>([
  ['CurveP256', 'P-256'],
  ['CurveP384', 'P-384'],
  ['CurveP521', 'P-521'],
  ['X25519', 'X25519'],
])
/** Maps the Go names of the supported TLS 1.2 cipher suites to their OpenSSL names. */
const ciphers = new Map<unknown, string>(
  ['RSA', 'ECDSA'].flatMap((signature) =>
    Object.entries({
      AES_128_GCM_SHA256: 'AES128-GCM-SHA256',
      AES_256_GCM_SHA384: 'AES256-GCM-SHA384',
      CHACHA20_POLY1305_SHA256: 'CHACHA20-POLY1305',
      AES_128_CBC_SHA: 'AES128-SHA',
      AES_256_CBC_SHA: 'AES256-SHA',
    }).map(([iana, openssl]) => [`TLS_ECDHE_${signature}_WITH_${iana}`, `ECDHE-${signature}-${openssl}`] as const),
  ),
)
const supportedHeaderNames = [
  'Strict-Transport-Security',
  'X-Content-Type-Options',
  'X-Frame-Options',
  'X-XSS-Protection',
  'Content-Security-Policy',
]

const acceptsAnyValue = (): boolean => true
const isBcryptHash = (value: unknown): boolean =>
  /^\$2[aby]\$(?:0[4-9]|[12]\d|3[01])\$[./A-Za-z\d]{53}$/.test(String(value))
const isHeaderValue = (value: unknown): boolean => typeof value !== 'object' && /^[ -~]*$/.test(String(value))

/** A schema of the supported keys. Each key has a nested schema, or a predicate that accepts the supported values. */
interface KeySchema {
  readonly [key: string]: KeySchema | ((value: unknown) => boolean)
}

// `http2`, `prefer_server_cipher_suites` and `client_auth_type: RequestClientCert` are accepted but have no effect.
const supportedKeySchema: KeySchema = {
  basic_auth_users: (value) => isMapping(value) && Object.values(value).every(isBcryptHash),
  tls_server_config: {
    cert: acceptsAnyValue,
    cert_file: acceptsAnyValue,
    key: acceptsAnyValue,
    key_file: acceptsAnyValue,
    client_auth_type: (value) => value === 'NoClientCert' || value === 'RequestClientCert',
    min_version: (value) => tlsVersions.has(value),
    max_version: (value) => tlsVersions.has(value),
    // A list without any supported cipher suite still allows TLS 1.3, but a list of curves needs a supported curve.
    cipher_suites: Array.isArray,
    curve_preferences: (value) => opensslList(value, curves) !== '',
    prefer_server_cipher_suites: acceptsAnyValue,
  },
  http_server_config: {
    http2: acceptsAnyValue,
    headers: Object.fromEntries(supportedHeaderNames.map((name) => [name, isHeaderValue])),
  },
  rate_limit: { interval: (value) => parseGoDuration(String(value)) !== undefined, burst: Number.isInteger },
}

/**
 * Decodes the parsed YAML of a file. Throws if it is not a mapping, or if a non-empty `tls_server_config` lacks the
 * certificate or the key. An empty file gives the defaults.
 */
export function decodeWebSettings(value: unknown): WebSettings {
  if (!isEmpty(value) && !isMapping(value)) throw new Error('expected a mapping')
  const file = asMapping(value)
  const tls = asMapping(file['tls_server_config'])
  const headers = Object.entries(asMapping(asMapping(file['http_server_config'])['headers']))
  const users = Object.entries(asMapping(file['basic_auth_users']))
  const { interval, burst } = asMapping(file['rate_limit'])
  const intervalMs = parseGoDuration(String(interval)) ?? 0
  return {
    keyPair: isEmpty(tls) ? undefined : { cert: pemSource(tls, 'cert'), key: pemSource(tls, 'key') },
    handshakeOptions: decodeHandshake(tls),
    headers: Object.fromEntries(headers.flatMap(([name, text]) => (isEmpty(text) ? [] : [[name, String(text)]]))),
    passwordHashByUser: Object.fromEntries(users.map(([name, hash]) => [name, String(hash)])),
    rateLimit: intervalMs > 0 ? { intervalMs, burst: Number(burst ?? 0) } : undefined,
    unsupportedKeys: findUnsupportedKeys(file, supportedKeySchema),
  }
}

function pemSource(tls: Mapping, name: string): PemSource {
  const text = tls[name]
  const file = tls[`${name}_file`]
  if (typeof file === 'string' && file !== '') return { file }
  if (typeof text === 'string' && text !== '') return { text }
  throw new Error('missing cert_file or key_file in tls_server_config')
}

function decodeHandshake(tls: Mapping): WebSettings['handshakeOptions'] {
  const suites = opensslList(tls['cipher_suites'], ciphers)
  const ecdhCurve = opensslList(tls['curve_preferences'], curves)
  // If no listed cipher suite is supported, only TLS 1.3 remains. As in the toolkit, the list does not restrict it.
  const allowsTls12 = isEmpty(tls['cipher_suites']) || suites !== ''
  return {
    minVersion: allowsTls12 ? (tlsVersions.get(tls['min_version']) ?? 'TLSv1.2') : 'TLSv1.3',
    maxVersion: tlsVersions.get(tls['max_version']) ?? 'TLSv1.3',
    ...(suites && { ciphers: suites }),
    ...(ecdhCurve && { ecdhCurve }),
  }
}

/**
 * Converts a list of the file's cipher or curve names to OpenSSL's colon-separated form. Unknown names are dropped,
 * which can only make the list stricter. The result is empty if none is known.
 */
function opensslList(value: unknown, names: ReadonlyMap<unknown, string>): string {
  return Array.isArray(value) ? value.flatMap((name) => names.get(name) ?? []).join(':') : ''
}

/** Returns the dotted paths of the keys that are unknown or have an unsupported value. Empty values count as unset. */
function findUnsupportedKeys(mapping: Mapping, schema: KeySchema): readonly string[] {
  return Object.entries(mapping).flatMap(([key, value]) => {
    if (isEmpty(value)) return []
    const rule = Object.hasOwn(schema, key) ? schema[key] : undefined
    if (typeof rule === 'function') return rule(value) ? [] : [key]
    if (rule === undefined || !isMapping(value)) return [key]
    return findUnsupportedKeys(value, rule).map((inner) => `${key}.${inner}`)
  })
}

function isEmpty(value: unknown): boolean {
  if (value === undefined || value === null || value === '') return true
  return typeof value === 'object' && Object.keys(value).length === 0
}

function isMapping(value: unknown): value is Mapping {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function asMapping(value: unknown): Mapping {
  return isMapping(value) ? value : {}
}
