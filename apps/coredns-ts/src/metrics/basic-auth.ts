// `basic_auth_users` of a web configuration. bcrypt runs on the thread that answers DNS, so results are kept, and each
// user's checks are rationed.

import { createHash } from 'node:crypto'

/** `busy`: the password was not checked, because another one for this user just was. */
export type AuthResult = 'accepted' | 'rejected' | 'busy'

type Compare = (password: string, hash: string) => Promise<boolean>

/** Guessing a user's password takes at most a twentieth of the time. */
const restPerCheck = 19

const compareBcrypt: Compare = async (password, hash) => (await import('bcryptjs')).compare(password, hash)

/** Checks `Authorization` headers against user names and their bcrypt hashes. */
export function createBasicAuth(
  users: Readonly<Record<string, string>>,
  nowMs: () => number,
  compare: Compare = compareBcrypt,
): (authorization: string | undefined) => Promise<AuthResult> {
  const checks = new Map(Object.entries(users).map(([name, hash]) => [name, passwordCheck(hash, nowMs, compare)]))
  return async (authorization = '') => {
    if (checks.size === 0) return 'accepted'
    const [, encoded = ''] = /^basic (.*)/i.exec(authorization) ?? []
    const [name = '', ...password] = Buffer.from(encoded, 'base64').toString().split(':')
    const check = checks.get(name)
    return check === undefined || password.length === 0 ? 'rejected' : check(password.join(':'))
  }
}

function passwordCheck(hash: string, nowMs: () => number, compare: Compare): (password: string) => Promise<AuthResult> {
  let accepted: string | undefined
  let latest: { readonly digest: string; readonly isRight: Promise<boolean> } | undefined
  let notBeforeMs = 0
  return async (password) => {
    // The time that comparing digests takes says nothing about the password.
    const digest = createHash('sha256').update(hash).update(password).digest('hex')
    if (digest === accepted) return 'accepted'
    if (digest !== latest?.digest) {
      const startMs = nowMs()
      if (startMs < notBeforeMs) return 'busy'
      notBeforeMs = Number.POSITIVE_INFINITY
      const isRight = compare(password, hash).finally(() => {
        notBeforeMs = nowMs() + restPerCheck * (nowMs() - startMs)
      })
      latest = { digest, isRight }
    }
    if (!(await latest.isRight)) return 'rejected'
    accepted = digest
    return 'accepted'
  }
}
