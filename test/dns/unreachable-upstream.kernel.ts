// An ICMP "host unreachable" makes `forward` try the next upstream. Waiting for the timeout would end in SERVFAIL here.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startDaemon } from '../harness/daemon.ts'
import { createNetns, whyNoNetns } from '../harness/netns.ts'

const corefile = `.:53 {
  forward . 192.0.2.9 127.0.0.1:5300 {
    policy sequential
    max_fails 0
    read_timeout 10s
  }
}
.:5300 {
  hosts {
    192.0.2.7 a.example
  }
}
`

it.skipIf(whyNoNetns() !== undefined).each(['dgram', 'batched'])(
  'the %s backend fails over from an unreachable host',
  async (backend) => {
    const dir = mkdtempSync(join(tmpdir(), 'kwtest-icmp-'))
    onTestFinished(() => rmSync(dir, { recursive: true }))
    const netns = await createNetns('icmp')
    onTestFinished(() => netns.close())
    // Nothing answers ARP on this link, so the kernel itself sends the ICMP error.
    await netns.mustRun('ip', ['-batch', '-'], {
      input: 'link add va type veth peer name vb\nlink set va up\nlink set vb up\n',
    })
    await netns.addAddresses(['192.0.2.1/24'], 'va')
    await netns.setSysctl('net.ipv4.neigh.va.retrans_time_ms', 50)
    writeFileSync(join(dir, 'Corefile'), corefile)
    const args = ['-conf', join(dir, 'Corefile'), '-udp-backend', backend]
    await startDaemon({ daemon: 'coredns-ts', netns, args, isReady: ({ output }) => output().includes('CoreDNS-') })
    const dig = async () =>
      (await netns.run('dig', ['+short', '+tries=1', '+time=10', '@127.0.0.1', 'a.example'])).stdout
    await expect.poll(dig, { timeout: 30_000 }).toBe('192.0.2.7\n')
  },
)
