// Many TCP clients whose queries arrive in two parts, with the shares of kubeadm's memory limit.

import { once } from 'node:events'
import { connect } from 'node:net'
import { queryOf } from '@kubewire/dns-core'
import { encodeQuery } from '@kubewire/dns-core/internal'
import { expect, it, onTestFinished } from 'vitest'
import { startDaemonWorld } from './daemon-world.ts'
import { frame } from './frames.ts'

it.each([0, 5000])('answers 300 connections that wait for the end of a query with %i extra bytes', async (extra) => {
  const world = await startDaemonWorld('.:{{port}} {\nwhoami\ntimeouts {\nread 60s\nidle 60s\n}\n}', {
    env: { NODE_OPTIONS: `--import=data:text/javascript,process.constrainedMemory=()=>${170 * 2 ** 20}` },
  })
  onTestFinished(world.close)
  const query = frame(Buffer.concat([encodeQuery(queryOf('a.test.', 1)), Buffer.alloc(extra)]))
  const clients = []
  for (let i = 0; i < 300; i++) {
    const socket = connect(world.port, '127.0.0.1').on('error', () => {})
    onTestFinished(() => void socket.destroy())
    const isAnswered = new Promise((resolve) =>
      socket.on('data', () => resolve(true)).on('close', () => resolve(false)),
    )
    await once(socket, 'connect')
    socket.write(query.subarray(0, -1))
    clients.push({ socket, isAnswered })
  }
  // A later connection is answered only after the server has read the first parts.
  await world.ask('a.test.', 'tcp')
  for (const { socket } of clients) socket.write(query.subarray(-1))
  const answered = await Promise.all(clients.map(({ isAnswered }) => isAnswered))
  expect(answered.filter(Boolean)).toHaveLength(300)
})
