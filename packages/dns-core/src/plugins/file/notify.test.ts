// Tests when, and to whom, `transfer` sends NOTIFY for the zones of `file` and `auto`.

import { describe, expect, it, vi } from 'vitest'
import { testServer } from '../../fixtures/ask-corefile.ts'
import { emptyReply } from '../../message/reply.ts'

const zone = (serial, address = '192.0.2.1') => `@ 60 SOA ns admin ${serial} 2 3 4 5\na 60 A ${address}\n`
const acknowledged = { kind: 'reply', reply: emptyReply }

function start(directives, react = async () => acknowledged) {
  const files = new Map([['db.one.example', zone(1)]])
  const read = (path) => files.get(path.replace('/etc/zones/', ''))
  const [sent, timers, log] = [[], new Set(), vi.fn()]
  let nowMs = 0
  const server = testServer(`example:53 {\n${directives}\n}`, {
    ports: {
      log,
      listDirectory: () => [...files.keys()],
      readFile: read,
      fileStamp: read,
      schedule(delayMs, callback) {
        const timer = { atMs: nowMs + delayMs, callback }
        timers.add(timer)
        return () => timers.delete(timer)
      },
      exchangeNotify({ address, port }, { name }, { sourceAddress }) {
        sent.push(`${name} to ${address} ${port}${sourceAddress ? ` from ${sourceAddress}` : ''}`)
        return react(address, name)
      },
    },
  })
  /** Runs the timers up to `untilMs`, by default all, and returns what was sent since the last call. */
  const poll = async (untilMs = Number.POSITIVE_INFINITY) => {
    for (const timer of [...timers]) if (timer.atMs <= untilMs && timers.delete(timer)) timer.callback()
    await new Promise(setImmediate)
    return sent.splice(0)
  }
  /** Lets time pass, and returns the second at which each message was sent. */
  const wait = async (seconds) => {
    const times = []
    for (const endMs = nowMs + seconds * 1000; nowMs < endMs; nowMs += 1000)
      times.push(...(await poll(nowMs)).map(() => nowMs / 1000))
    return times
  }
  const warnings = () => log.mock.calls.filter(([level]) => level === 'warning').map(([, line]) => line)
  return { server, files, poll, wait, warnings }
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
])('after the result %j, repeats for six minutes and logs once', async (result, cause) => {
  const { wait, warnings } = start(file + transfer('to 192.0.2.61'), async () => result)
  expect(await wait(900)).toEqual([0, 0, 0, 2, 6, 14, 30, 60, 120, 180, 240, 300, 360])
  expect(warnings()).toEqual([expect.stringMatching(new RegExp(`one.example.*192.0.2.61:53.*${cause}`))])
})

describe('a repeated NOTIFY', () => {
  const refused = { kind: 'error', error: 'connection refused' }

  async function startRepeating() {
    const secondary = { result: refused }
    const started = start(`${file} {\nreload 10s\n}${transfer('to 192.0.2.61')}`, async () => secondary.result)
    await started.wait(95)
    return { ...started, secondary }
  }

  it('ends with an acknowledgement', async () => {
    const { secondary, wait } = await startRepeating()
    secondary.result = acknowledged
    expect(await wait(900)).toEqual([120])
  })

  it('is replaced by that of a new serial', async () => {
    const { files, wait } = await startRepeating()
    files.set('db.one.example', zone(2))
    expect(await wait(900)).toEqual([0, 0, 0, 2, 6, 14, 30, 60, 120, 180, 240, 300, 360].map((at) => 100 + at))
  })

  it('ends when the server is closed', async () => {
    const { server, wait } = await startRepeating()
    server.close()
    expect(await wait(900)).toEqual([])
  })
})

it('sends a new serial before the repeats of other zones, and then those', async () => {
  const timeOuts = []
  const react = async (_address, name) =>
    name === 'one.example.' ? acknowledged : new Promise((resolve) => timeOuts.push(resolve))
  const { files, poll } = start(auto + transfer('to 192.0.2.61'), react)
  const timeOut = async () => {
    timeOuts.shift()({ kind: 'error', error: 'i/o timeout' })
    return (await poll(-1)).map((line) => line.split('.')[0])
  }
  for (const name of ['a', 'b', 'c']) files.set(`db.${name}.example`, zone(1))
  await poll()
  await poll()
  while (timeOuts.length > 0) await timeOut()
  expect(await poll()).toEqual(['a.example. to 192.0.2.61 53'])
  files.set('db.one.example', zone(2))
  await poll()
  expect([await timeOut(), await timeOut()]).toEqual([['one', 'b'], ['c']])
})

it('stops trying when it is closed', async () => {
  const { server, poll, warnings } = start(file + transfer('to 192.0.2.61'), async () => ({ kind: 'error', error: '' }))
  server.close()
  expect([(await poll()).length, warnings()]).toEqual([1, []])
})
