import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { createBasicAuth } from './basic-auth.ts'

const users = { ann: 'a:1', bob: '' }

/** Uses a fake bcrypt in which a hash equals its password, and each comparison takes 100 ms. */
function start() {
  const clock = { ms: 0 }
  const compare = vi.fn(async (password, hash) => {
    clock.ms += 100
    return password === hash
  })
  const check = createBasicAuth(users, () => clock.ms, compare)
  return { clock, compare, check, login: (text) => check(`Basic ${btoa(text)}`) }
}

it.each([undefined, 'Basic ???', `Bearer ${btoa('ann:a:1')}`, `Basic ${btoa('bob')}`, `Basic ${btoa('constructor:')}`])(
  'rejects the Authorization header %j without running bcrypt',
  async (header) => {
    const { check, compare } = start()
    expect([await check(header), compare.mock.calls]).toEqual(['rejected', []])
  },
)

it('checks one password per user at a time, and answers busy during the pause that follows', async () => {
  const { login, clock, compare } = start()
  expect(await Promise.all(['ann:x', 'ann:x', 'ann:y'].map(login))).toEqual(['rejected', 'rejected', 'busy'])
  clock.ms = 1999
  expect(await login('ann:y')).toBe('busy')
  clock.ms = 2000
  expect([await login('ann:x'), await login('ann:a:1')]).toEqual(['rejected', 'accepted'])
  expect(compare).toHaveBeenCalledTimes(2)
})

it('accepts a cached password and other users while wrong passwords are being tried', async () => {
  const { login, clock } = start()
  await login('ann:a:1')
  clock.ms = 2000
  expect(await Promise.all(['ann:x', 'ann:y', 'ann:a:1', 'bob:'].map(login))).toEqual([
    'rejected',
    'busy',
    'accepted',
    'accepted',
  ])
})

it('gives the same results as an uncached check for any sequence of attempts', async () => {
  const attempts = fc.array(fc.tuple(fc.constantFrom('ann', 'bob', 'eve'), fc.constantFrom('a:1', 'a', '')))
  const property = fc.property(attempts, async (history) => {
    const { login, clock } = start()
    for (const [name, password] of history) {
      expect(await login(`${name}:${password}`)).toBe(users[name] === password ? 'accepted' : 'rejected')
      clock.ms += 2000
    }
  })
  await fc.assert(property, { seed: 1 })
})
