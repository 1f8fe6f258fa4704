import { expect, it } from 'vitest'
import { createClientBudget } from './client-budget.ts'

function setUp() {
  const [budget, evicted] = [createClientBudget(100), []]
  /** Opens the connection `name`, whose first letter is its address. */
  const hold = (name, amount) => {
    const account = budget.open(name[0], () => evicted.push(name))
    account.take(amount)
    return account
  }
  return { hold, evicted }
}

it.each([
  ['nothing at the limit', { a1: 60, b1: 40 }, []],
  ['the oldest of the address that holds most', { b1: 40, a1: 20, a2: 40, c1: 1 }, ['a1']],
  ['as many as are needed', { a1: 10, a2: 10, a3: 70, b1: 25 }, ['a1', 'a2']],
  ['no connection that holds nothing', { a1: 0, a2: 90, b1: 20 }, ['a2']],
  ['the new connection if its address holds most', { a1: 30, b1: 80 }, ['b1']],
])('closes %s', (_, amounts, expected) => {
  const { hold, evicted } = setUp()
  for (const [name, amount] of Object.entries(amounts)) hold(name, amount)
  expect(evicted).toEqual(expected)
})

it('gives released amounts to others', () => {
  const { hold, evicted } = setUp()
  hold('a1', 100).release(100)
  hold('b1', 100)
  expect(evicted).toEqual([])
})

it.each([
  [25, false],
  [26, true],
])('after a connection closes with %i of 100, its address has a backlog until the release: %s', (amount, expected) => {
  const { hold, evicted } = setUp()
  const closed = hold('a1', amount)
  closed.close()
  const [same, other] = [hold('a2', 0), hold('b1', 100)]
  expect([same.hasBacklog(), other.hasBacklog(), evicted]).toEqual([expected, false, []])
  closed.release(amount)
  expect(same.hasBacklog()).toBe(false)
})
