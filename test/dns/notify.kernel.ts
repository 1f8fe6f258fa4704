// A real secondary follows the zone files of coredns-ts. The zone's refresh interval is two hours, so only NOTIFY can
// make it transfer the zone again.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { queryOf, rrType } from '@kubewire/dns-core'
import { readReply } from '@kubewire/dns-core/cases'
import { encodeQuery } from '@kubewire/dns-core/internal'
import { expect, it, onTestFinished } from 'vitest'
import { askOverUdp } from '../conformance/dns/ask.ts'
import { pollUntil } from '../harness/poll.ts'
import { freePorts, startDaemonWorld } from './daemon-world.ts'
import { startKnotSecondary, startSilent, whyNoOtherServers } from './other-servers.ts'

const zone = (serial) => `@ 60 SOA ns admin ${serial} 7200 7200 86400 60\n@ 60 NS ns\nns 60 A 192.0.2.${serial}\n`

it.skipIf(whyNoOtherServers() !== undefined).each([
  ['file', 'file {{dir}}/db.example {\nreload 1s\n}', []],
  ['auto', 'auto {\ndirectory {{dir}}\nreload 1s\n}', ['-udp-backend', 'dgram']],
])('Knot follows an edit of a zone of %s, beside a silent secondary', async (_plugin, directive, args) => {
  const [port, silentPort] = await freePorts(2)
  const silent = await startSilent(silentPort)
  onTestFinished(silent.stop)
  const transfer = `transfer {\nto 127.0.0.1:${silentPort} 127.0.0.1:${port}\nsource 127.0.0.53\n}`
  const files = { 'db.example': zone(1) }
  const world = await startDaemonWorld(`example:{{port}} {\n${directive}\n${transfer}\n}`, { files, args })
  onTestFinished(world.close)
  const knot = await startKnotSecondary(port, world.port, '127.0.0.53')
  onTestFinished(knot.stop)
  const served = async () => {
    const reply = await askOverUdp(encodeQuery(queryOf('ns.example.', rrType.A)), { address: '127.0.0.1', port })
    return readReply(reply)?.answer[0]?.data.address
  }
  await pollUntil(served, '192.0.2.1')

  writeFileSync(join(world.dir, 'db.example'), zone(2))
  await pollUntil(served, '192.0.2.2')
  await expect.poll(world.daemon.output, { timeout: 30_000 }).toContain(`not accepted by "127.0.0.1:${silentPort}"`)
})
