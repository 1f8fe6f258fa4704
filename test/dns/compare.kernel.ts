// `kubewire dns compare` against real CoreDNS, on the random clusters of the differential test.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { expect, it, onTestFinished } from 'vitest'
import { findFreePort } from '../../apps/coredns-ts/src/server/free-port.ts'
import { runCli } from '../../apps/kubewire/src/run-cli.ts'
import { createMiniCluster } from '../conformance/dns/case-cluster.ts'
import { randomCluster } from '../differential/dns-cluster.ts'
import { seeded } from '../differential/seeded.ts'
import { originalBinary, whyNoOriginals } from '../harness/api-server.ts'
import { startProgram } from '../harness/process.ts'

const seeds = Array.from({ length: Number(process.env['KUBEWIRE_CLUSTERS'] ?? 2) }, (_, at) => at + 1)

// Its replies are truncated over UDP.
const large = [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'large' } },
  service('large/many', { clusterIP: 'None' }),
  endpointSlice(
    'large/many',
    Array.from({ length: 100 }, (_, at) => `10.245.0.${at + 1}`),
  ),
]

it.skipIf(whyNoOriginals('coredns') !== undefined).each(seeds)(
  'agrees with CoreDNS on cluster %i',
  async (seed) => {
    const directory = mkdtempSync(join(tmpdir(), 'kubewire-'))
    const [kubeconfig, corefile] = [join(directory, 'kubeconfig'), join(directory, 'Corefile')]
    const api = await createMiniCluster(kubeconfig)
    await api.apply([...randomCluster(seeded(seed)).objects, ...large])
    const port = await findFreePort()
    const writeCorefile = (pods) =>
      writeFileSync(
        corefile,
        `.:${port} {\nbind 127.0.0.1\nkubernetes cluster.local in-addr.arpa ip6.arpa {\nkubeconfig ${kubeconfig}\npods ${pods}\nttl 1\n}\ncache 30\nloadbalance\n}\n`,
      )
    writeCorefile('insecure')
    const coredns = startProgram({ program: originalBinary('coredns'), args: ['-conf', corefile] })
    onTestFinished(async () => {
      await coredns.stop()
      await api.close()
      rmSync(directory, { recursive: true })
    })
    await coredns.waitUntil(() => coredns.output().includes('CoreDNS-'))

    const compare = async (...words) => {
      const printed = []
      const print = (text) => printed.push(text)
      const line = `dns compare --server 127.0.0.1:${port} --kubeconfig ${kubeconfig} --corefile ${corefile} --rate 5000`
      const code = await runCli([...line.split(' '), ...words], { writeStdout: print, writeStderr: print })
      return `${printed.join('')}exit ${code}`
    }
    expect(await compare()).toMatch(/^\d{3,} queries: \d+ same, 0 different, 0 not compared\n.*exit 0$/ms)
    expect(await compare('--tcp')).toMatch(/ 0 different, 0 not compared\n.*exit 0$/s)
    if (seed > 1) return
    writeCorefile('disabled')
    expect(await compare()).toMatch(/Different: only the server has records .*\.pod\.cluster\.local.*exit 1$/s)
  },
  180_000,
)
