// The `conntrack` fallback must read a very large table within its command timeout, so this runs in the `timed` stage.

import { runCommand } from '@kubewire/daemon-kit'
import { expect, it } from 'vitest'
import { createConntrackProgram } from '../../apps/kube-proxy-ts/src/kernel/conntrack-program.ts'

// A real table of this size needs a host-wide sysctl, so a shell pipeline produces the same amount of output instead.
it('lists and deletes a million entries, 150 MB of output each time', async () => {
  const line =
    'ipv4     2 udp      17 29 src=10.244.100.100 dst=10.96.0.10 sport=40000 dport=53 src=10.244.1.5 dst=10.244.100.100 sport=53 dport=40000 mark=0 use=1'
  const verbs: unknown[] = []
  const conntrack = createConntrackProgram(([verb], options) => {
    verbs.push(verb)
    return runCommand('sh', ['-c', 'yes "$0" | head -n 1000000', line], options)
  })
  const flows = await conntrack.list(4, () => true)
  expect(flows).toMatchObject([{ replySource: '10.244.1.5', count: 1_000_000 }])
  await conntrack.remove(4, flows)
  expect(verbs).toEqual(['-L', '-D'])
})
