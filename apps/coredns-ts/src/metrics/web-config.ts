// Protects the `/metrics` endpoint with the Prometheus web configuration file that the Corefile names in
// `prometheus { tls FILE }`. The file configures TLS, basic authentication, response headers and a rate limit, and is
// reread every second. While a setting cannot be applied, all scrapes are denied, because that setting might restrict
// access. An unusable new certificate is the exception: the previous one stays in use.

import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { createSecureContext } from 'node:tls'
import type { EndpointReply, Log } from '@kubewire/daemon-kit'
import { deepEqual } from '@kubewire/kube-model'
import { parseYaml } from '@kubewire/kube-model/manifest'
import { monotonicMs } from '../process/clock.ts'
import { createBasicAuth } from './basic-auth.ts'
import { decodeWebSettings, type PemSource, type WebSettings } from './web-settings.ts'

interface KeyPair {
  readonly cert: string
  readonly key: string
}

/** A PEM certificate and key, with the allowed TLS versions, ciphers and curves. */
type ServerTls = KeyPair & WebSettings['handshakeOptions']

const tooManyRequests: EndpointReply = { status: 429, body: 'Too Many Requests\n' }
const unauthorized: EndpointReply = { status: 401, headers: { 'WWW-Authenticate': 'Basic' }, body: 'Unauthorized\n' }

/** The web configuration of one listening socket. */
export interface WebConfig {
  /** The TLS options to open the socket with, or `undefined` for plain HTTP. */
  readonly tls: ServerTls | undefined
  /**
   * Rereads the file, and calls `applyTls` if the TLS settings have changed. A problem is logged once, not on every
   * call.
   */
  refresh(applyTls: (tls: ServerTls) => void, log: Pick<Log, 'warn' | 'error'>): void
  /** Calls `answer` if the scrape passes the rate limit and authentication. Otherwise returns 401, 403 or 429. */
  guard(answer: () => Promise<EndpointReply>, authorization: string | undefined): Promise<EndpointReply>
}

/** The log messages of one reread of the file. */
interface RefreshProblems {
  /** Set if the certificate is unusable. The previous one stays in use. */
  readonly warning: string | undefined
  /** Set for any other problem. All scrapes are then denied. */
  readonly error: string | undefined
}

/** Reads the file. Throws with the reason if the file, or the certificate that it names, cannot be used. */
export function readWebConfig(path: string, nowMs: () => number = monotonicMs): WebConfig {
  const describe = (error: unknown): string => `plugin/prometheus: ${path}: ${(error as Error).message}`
  let settings: WebSettings
  let pair: KeyPair | undefined
  try {
    settings = readSettings(path)
    pair = readKeyPair(settings, path)
  } catch (cause) {
    throw new Error(describe(cause), { cause })
  }
  let tls = pair && { ...pair, ...settings.handshakeOptions }
  let deniesAllScrapes = settings.unsupportedKeys.length > 0
  const logNewProblems = createProblemLogger()
  const takeToken = createTokenBucket(nowMs)
  let authenticate = createBasicAuth(settings.passwordHashByUser, nowMs)
  const rereadSettings = (): void => {
    const previousUsers = settings.passwordHashByUser
    settings = readSettings(path)
    if (!deepEqual(previousUsers, settings.passwordHashByUser))
      authenticate = createBasicAuth(settings.passwordHashByUser, nowMs)
    const wantsTls = settings.keyPair !== undefined
    const usesTls = tls !== undefined
    if (wantsTls !== usesTls) throw new Error('turning TLS on or off needs a restart')
  }
  // Returns a warning if the certificate is unusable.
  const rereadKeyPair = (): string | undefined => {
    try {
      pair = readKeyPair(settings, path, pair)
      return undefined
    } catch (error) {
      return `${describe(error)}; keeping the current certificate`
    }
  }
  const rereadAndApply = (applyTls: (tls: ServerTls) => void): RefreshProblems => {
    let warning: string | undefined
    try {
      rereadSettings()
      warning = rereadKeyPair()
      const nextTls = pair && { ...pair, ...settings.handshakeOptions }
      if (nextTls !== undefined && !deepEqual(nextTls, tls)) applyTls(nextTls)
      tls = nextTls
      if (settings.unsupportedKeys.length > 0) throw new Error(`cannot apply ${settings.unsupportedKeys.join(', ')}`)
      return { warning, error: undefined }
    } catch (cause) {
      return { warning, error: `${describe(cause)}; denying all scrapes` }
    }
  }
  return {
    tls,
    refresh(applyTls, log) {
      const problems = rereadAndApply(applyTls)
      deniesAllScrapes = problems.error !== undefined
      logNewProblems(problems, log)
    },
    async guard(answer, authorization) {
      if (deniesAllScrapes)
        return { status: 403, body: "the web configuration cannot be applied; see the server's log\n" }
      const { rateLimit, headers } = settings
      if (rateLimit !== undefined && !takeToken(rateLimit)) return tooManyRequests
      const result = await authenticate(authorization)
      // `busy` means that the password was not checked, because another one for this user was checked too recently.
      if (result !== 'accepted') return result === 'busy' ? tooManyRequests : unauthorized
      return { ...(await answer()), headers }
    },
  }
}

/** Returns a function that logs each message unless its previous call had the same one. */
function createProblemLogger(): (problems: RefreshProblems, log: Pick<Log, 'warn' | 'error'>) => void {
  let previousWarning: string | undefined
  let previousError: string | undefined
  return ({ warning, error }, log) => {
    if (warning !== undefined && warning !== previousWarning) log.warn(warning)
    previousWarning = warning
    if (error !== undefined && error !== previousError) log.error(error)
    previousError = error
  }
}

function readSettings(path: string): WebSettings {
  const parsed = parseYaml(readFileSync(path, 'utf8'))
  if ('error' in parsed) throw new Error(parsed.error)
  return decodeWebSettings(parsed.value)
}

/**
 * Returns the certificate and key, or `undefined` for plain HTTP. Each is inline text, or a file name relative to the
 * configuration file at `path`. Throws if they are unusable.
 */
function readKeyPair({ keyPair }: WebSettings, path: string, pairInUse?: KeyPair): KeyPair | undefined {
  if (keyPair === undefined) return undefined
  const read = (source: PemSource): string =>
    'text' in source ? source.text : readFileSync(resolve(dirname(path), source.file), 'utf8')
  const pair = { cert: read(keyPair.cert), key: read(keyPair.key) }
  // Node would treat an empty string as an omitted option, and report no error.
  if (pair.cert === '' || pair.key === '') throw new Error('the certificate or its key is empty')
  // `createSecureContext` is called only to validate a new pair. It throws if the pair is invalid.
  if (!deepEqual(pair, pairInUse)) createSecureContext(pair)
  return pair
}

/** Returns a function that takes a token, or returns false if none is left. One token is added per `intervalMs`. */
function createTokenBucket(nowMs: () => number): (limit: NonNullable<WebSettings['rateLimit']>) => boolean {
  // The first call caps this at `burst`, so the bucket starts full.
  let tokens = Number.POSITIVE_INFINITY
  let filledMs = nowMs()
  return ({ intervalMs, burst }) => {
    const atMs = nowMs()
    tokens = Math.min(burst, tokens + (atMs - filledMs) / intervalMs)
    filledMs = atMs
    if (tokens < 1) return false
    tokens -= 1
    return true
  }
}
