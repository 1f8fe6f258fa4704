import { expect, it } from 'vitest'
import { queryOf } from '../message/query.ts'
import { ConnectionPool } from './connection-pool.ts'

it('starts another handshake only when one has finished or failed', () => {
  const dialed = []
  const dial = (events) => {
    dialed.push(events)
    return { send() {}, close() {}, localAddress() {} }
  }
  const ports = { nowMs: () => 0, schedule: () => () => {}, randomId: () => 1, countUse() {}, dial }
  const pool = new ConnectionPool({ ...ports, network: 'tcp', remote: '', maxConnections: 9, maxHandshakes: 2 }, {})
  for (let i = 0; i < 9; i++) void pool.exchange(queryOf('a.test.', 1), 1000)
  expect(dialed).toHaveLength(2)
  dialed[0].onConnected()
  expect(dialed).toHaveLength(3)
  dialed[1].onError('EOF')
  expect(dialed).toHaveLength(4)
})
