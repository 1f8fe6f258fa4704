// Tests when, and to whom, `transfer` sends NOTIFY for the zones of `file` and `auto`.

import { describe, expect, it, vi } from 'vitest'
import { testServer } from '../../fixtures/ask-corefile.ts'
import { emptyReply } from '../../message/reply.ts'

const zone = (serial, address = '192.0.2.1') => `@ 60 SOA ns admin ${serial} 2 3 4 5\na 60 A ${address}\n`
const acknowledged = { kind: 'reply', reply: emptyReply }

function start(directives, react = async () => acknowledged) {
  const files = new Map([['db.one.example', zone(1)]])
  const read = (path) => files.get(path.replace('/etc/zones/', ''))
  const [sent, timers, log] = [[], [], vi.fn()]
  const server = testServer(`example:53 {\n${directives}\n}`, {
    ports: {
      log,
      listDirectory: () => [...files.keys()],
      readFile: read,
      fileStamp: read,
      schedule(_delayMs, callback) {
        timers.push(callback)
        return () => {}
      },
      exchangeNotify({ address, port }, { name }, { sourceAddress }) {
        sent.push(`${name} to ${address} ${port}${sourceAddress ? ` from ${sourceAddress}` : ''}`)
        return react(address)
      },
    },
  })
  /** Lets the plugins read their files again, and returns what was sent since the last call. */
  const poll = async () => {
    for (const callback of timers.splice(0)) callback()
    await new Promise(setImmediate)
    return sent.splice(0)
  }
  const warnings = () => log.mock.calls.filter(([level]) => level === 'warning').map(([, line]) => line)
  return { server, files, poll, warnings }
}

const file = 'file zones/db.one.example one.example'
const auto = 'auto {\ndirectory zones\n}'
const transfer = (lines, zones = '') => `\ntransfer ${zones} {\n${lines}\n}`

describe.each([file, `${file} {\nreload_by_mtime\n}`, auto])('%j', (directive) => {
  it('notifies at the start and of a new serial, but not of other edits', async () => {
    const { files, poll } = start(directive + transfer('to 192.0.2.61'))
    expect(await poll()).toEqual(['one.example. to 192.0.2.61 53'])
    for (const text of [zone(1, '192.0.2.2'), `${zone(2)}broken\n`]) {
      files.set('db.one.example', text)
      expect(await poll()).toEqual([])
    }
    files.set('db.one.example', zone(2))
    expect(await poll()).toEqual(['one.example. to 192.0.2.61 53'])
  })
})

it('notifies of a zone that auto adds', async () => {
  const { files, poll } = start(auto + transfer('to 192.0.2.61'))
  await poll()
  files.set('db.two.example', zone(1))
  expect(await poll()).toEqual(['two.example. to 192.0.2.61 53'])
})

it.each([
  [transfer('to *'), []],
  [transfer('to 192.0.2.61', 'two.example'), []],
  [transfer('to * 192.0.2.61:5353 192.0.2.62:domain'), ['192.0.2.61 5353', '192.0.2.62 53']],
  [transfer('to [2001:db8::1]:5353\nto 2001:db8::53'), ['2001:db8::1 5353', '2001:db8::53 53']],
  [transfer('to 192.0.2.61\nsource 192.0.2.53'), ['192.0.2.61 53 from 192.0.2.53']],
  [transfer('to 192.0.2.61') + transfer('to 192.0.2.62', 'one.example'), ['192.0.2.62 53']],
])('with %j, notifies %j', async (directives, targets) => {
  expect(await start(file + directives).poll()).toEqual(targets.map((target) => `one.example. to ${target}`))
})

it('does not notify of the cluster zone', async () => {
  expect(await start(`kubernetes cluster.example${transfer('to 192.0.2.61')}`).poll()).toEqual([])
})

it('notifies one secondary of each change while another is silent', async () => {
  const react = (address) => (address === '192.0.2.61' ? new Promise(() => {}) : Promise.resolve(acknowledged))
  const { files, poll } = start(file + transfer('to 192.0.2.61 192.0.2.62'), react)
  expect(await poll()).toHaveLength(2)
  files.set('db.one.example', zone(2))
  expect(await poll()).toEqual(['one.example. to 192.0.2.62 53'])
})

it.each([
  [{ kind: 'error', error: 'i/o timeout' }, 'i/o timeout'],
  [{ kind: 'reply', reply: { ...emptyReply, rcode: 5 } }, 'REFUSED'],
])('after the result %j, tries three times and logs once', async (result, cause) => {
  const { poll, warnings } = start(file + transfer('to 192.0.2.61'), async () => result)
  expect(await poll()).toHaveLength(3)
  expect(warnings()).toEqual([expect.stringMatching(new RegExp(`one.example.*192.0.2.61:53.*${cause}`))])
})

it('stops trying when it is closed', async () => {
  const { server, poll, warnings } = start(file + transfer('to 192.0.2.61'), async () => ({ kind: 'error', error: '' }))
  server.close()
  expect([(await poll()).length, warnings()]).toEqual([1, []])
})
