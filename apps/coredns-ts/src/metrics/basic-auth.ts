// Checks metrics scrapes against `basic_auth_users` of the Prometheus web configuration, for web-config.ts. bcrypt runs
// on the thread that answers DNS queries, so results are cached, and the checks for each user are rate-limited.

import { createHash } from 'node:crypto'

/** `busy` means that the password was not checked, because another check for this user is running or too recent. */
export type AuthResult = 'accepted' | 'rejected' | 'busy'

type ComparePassword = (password: string, hash: string) => Promise<boolean>

/**
 * The pause after a bcrypt check, as a multiple of its duration. A 100 ms check is followed by 1900 ms without one, so
 * guessing one user's password can take at most 5% of the thread's time.
 */
const pauseFactor = 19

const compareBcrypt: ComparePassword = async (password, hash) => (await import('bcryptjs')).compare(password, hash)

/**
 * Returns a function that checks an `Authorization` header against `users`, which maps names to bcrypt hashes. Without
 * users, every request is accepted.
 */
export function createBasicAuth(
  users: Readonly<Record<string, string>>,
  nowMs: () => number,
  compare: ComparePassword = compareBcrypt,
): (authorization: string | undefined) => Promise<AuthResult> {
  const checks = new Map(Object.entries(users).map(([name, hash]) => [name, createPasswordCheck(hash, nowMs, compare)]))
  return async (authorization = '') => {
    if (checks.size === 0) return 'accepted'
    const [, encoded = ''] = /^basic (.*)/i.exec(authorization) ?? []
    const [name = '', ...password] = Buffer.from(encoded, 'base64').toString().split(':')
    const check = checks.get(name)
    return check === undefined || password.length === 0 ? 'rejected' : check(password.join(':'))
  }
}

/** Returns the rate-limited password check of one user. It caches the accepted password and the latest attempt. */
function createPasswordCheck(
  hash: string,
  nowMs: () => number,
  compare: ComparePassword,
): (password: string) => Promise<AuthResult> {
  let acceptedDigest: string | undefined
  let latestAttempt: { readonly digest: string; readonly isCorrect: Promise<boolean> } | undefined
  let notBeforeMs = 0
  return async (password) => {
    // Compare digests rather than passwords, so that the comparison's timing reveals nothing about the password.
    const digest = createHash('sha256').update(hash).update(password).digest('hex')
    if (digest === acceptedDigest) return 'accepted'
    // A repeat of the latest attempt shares its result, even if that is still pending. Other passwords need bcrypt.
    if (digest !== latestAttempt?.digest) {
      const startMs = nowMs()
      if (startMs < notBeforeMs) return 'busy'
      // Allow no other bcrypt check for this user until this one has finished.
      notBeforeMs = Number.POSITIVE_INFINITY
      const isCorrect = compare(password, hash).finally(() => {
        notBeforeMs = nowMs() + pauseFactor * (nowMs() - startMs)
      })
      latestAttempt = { digest, isCorrect }
    }
    if (!(await latestAttempt.isCorrect)) return 'rejected'
    acceptedDigest = digest
    return 'accepted'
  }
}
