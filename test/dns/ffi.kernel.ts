// The server when `node:ffi` works, when it does not, and when `errno` is wrong.

import { once } from 'node:events'
import { connect } from 'node:net'
import { constants } from 'node:os'
import { queryOf } from '@kubewire/dns-core'
import { encodeQuery } from '@kubewire/dns-core/internal'
import { describe, expect, it, onTestFinished } from 'vitest'
import { startDaemon } from '../harness/daemon.ts'
import { brokenFfi, replaceFunctions, wrongErrno } from '../harness/ffi-faults.ts'
import { whyNoDaemons } from '../harness/guards.ts'
import { createNetns } from '../harness/netns.ts'
import { startDaemonWorld } from './daemon-world.ts'
import { frame, readIds } from './frames.ts'
import { replyTo, startMockUpstream, wireRecord } from './mock-upstream.ts'

const patiently = { timeout: 30_000 }

/** Starts a server that forwards to a closed port first, and then to a mock. */
async function start(options, script = undefined) {
  const upstream = await startMockUpstream(script)
  onTestFinished(upstream.close)
  const forward = `forward . 127.0.0.1:{{other0}} ${upstream.address} {\npolicy sequential\nmax_fails 0\nread_timeout 1m\n}`
  const world = await startDaemonWorld(`.:{{port}} {\nprometheus 127.0.0.1:{{other1}}\ncache\n${forward}\n}`, options)
  onTestFinished(world.close)
  return world
}

async function expectAnswers(world) {
  for (const transport of ['udp', 'tcp'])
    expect((await world.ask(`${transport}.test. A`, transport))?.answer, transport).toHaveLength(1)
}

it.each([
  [[], ['batched (node:ffi)']],
  [['-workers', '2'], ['batched (node:ffi)']],
  [['-udp-backend', 'dgram'], ['dgram (Node.js sockets)']],
  [['-log-format', 'json'], ['batched (node:ffi)']],
])('with the flags %j, logs the backend %j and no warning', async (args, backends) => {
  const world = await start({ args })
  await expectAnswers(world)
  expect(world.daemon.output().match(/(?<=Using -udp-backend )[^"\n]*/g)).toEqual(backends)
  expect(world.daemon.output()).not.toMatch(/warning/i)
})

describe.each(
  Object.entries({
    ...brokenFfi,
    'rejecting the call of sendmmsg': replaceFunctions(/^sendmmsg$/),
    'rejecting the call of read': replaceFunctions(/^read$/),
    'rejecting the start of a poll': replaceFunctions(/^uv_poll_start$/),
    'failing to create a poll': replaceFunctions(/^uv_poll_init$/, '() => -22'),
  }),
)('with node:ffi %s', (_fault, env) => {
  it('-udp-backend auto serves with dgram, and logs why', async () => {
    const world = await start({ env })
    await expectAnswers(world)
    expect(world.daemon.output()).toMatch(/Using -udp-backend dgram .* batched is not available: \S/)
  })

  it('-udp-backend batched fails the start', async () => {
    await expect(start({ env, args: ['-udp-backend', 'batched'] })).rejects.toThrow(
      /^-udp-backend batched is not available: \S/m,
    )
  })
})

it('uses batched under --permission with --allow-ffi', async () => {
  const world = await start({ env: { NODE_OPTIONS: `${brokenFfi.forbidden.NODE_OPTIONS} --allow-ffi` } })
  await expectAnswers(world)
  expect(world.daemon.output()).toContain('Using -udp-backend batched')
})

describe.each([0, constants.errno.EAGAIN, constants.errno.ECONNRESET])('if errno always reads %i', (errno) => {
  const options = { env: wrongErrno(errno), args: ['-udp-backend', 'batched'] }

  it('tries the next upstream after an ICMP error, and accepts connections without an error', async () => {
    const world = await start(options)
    await expectAnswers(world)
    expect(world.daemon.output()).not.toContain('accept')
  })

  it('sends every reply to a client that lets the send buffer fill up', async () => {
    const large = wireRecord(65_280, new Uint8Array(60_000))
    const world = await start(options, (query, send) => send(replyTo(query, [large])))
    const ids = Array.from({ length: 300 }, (_, id) => id)
    const socket = connect(world.port, '127.0.0.1')
    onTestFinished(() => void socket.destroy())
    socket.write(Buffer.concat(ids.map((id) => frame(encodeQuery(queryOf('large.test.', 65_280, { id }))))))
    // The server stops answering once a write has failed.
    let previous = 0
    const hasStalled = async () => {
      const { body } = await world.get(world.others[1], '/metrics')
      const count = Number(/^coredns_dns_responses_total.* (\d+)$/m.exec(body)?.[1])
      const isSame = count === previous
      previous = count
      return isSame
    }
    await expect.poll(hasStalled, { ...patiently, interval: 200 }).toBe(true)
    expect(await Promise.race([readIds(socket, ids.length), once(socket, 'close')])).toEqual(ids)
  })
})

it.skipIf(whyNoDaemons() !== undefined).each(['close', 'terminate'])(
  'a program goes on after %s() ends a server in a worker thread',
  async (way) => {
    const netns = await createNetns('thread')
    onTestFinished(() => netns.close())
    await netns.mustRun('sh', ['-ec', 'ip link add down0 type veth; ip address add 192.0.2.53/32 dev down0'])
    const program = await startDaemon({ daemon: 'test/dns/thread-child.ts', netns, args: [way] })
    expect(await program.ended, program.output()).toMatchObject({ exitCode: 0 })
    expect(program.output()).toBe('thread: 192.0.2.7\nmain: 192.0.2.7\n')
  },
)
