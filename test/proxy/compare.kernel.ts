// `kubewire proxy compare` on the rules of real kube-proxy, for the random clusters of the differential test.

import { writeFileSync } from 'node:fs'
import { expect, it, onTestFinished } from 'vitest'
import { runCli } from '../../apps/kubewire/src/run-cli.ts'
import { createRealDriver } from '../conformance/proxy/real-driver.ts'
import { randomProxyCluster } from '../differential/proxy-cluster.ts'
import { seeded } from '../differential/seeded.ts'
import { whyNoOriginals } from '../harness/api-server.ts'
import { whyNoProxy } from '../harness/guards.ts'

const clusters = Number(process.env['KUBEWIRE_CLUSTERS'] ?? 1)

it.skipIf((whyNoProxy() ?? whyNoOriginals('kube-proxy')) !== undefined).each(['iptables', 'nftables'] as const)(
  'agrees with kube-proxy in %s mode',
  async (mode) => {
    const settings = { backend: 'nft', pace: 'fast' }
    const driver = await createRealDriver({ target: 'original', api: 'mini', via: 'real', settings, progress() {} })
    onTestFinished(() => driver.close())
    for (let seed = 1; seed <= clusters; seed++) {
      const random = randomProxyCluster(seeded(seed), mode)
      await driver.begin(random.config, random.cluster)
      const { rules, config, objects } = await driver.dump()
      await driver.end()
      writeFileSync(`${config}.json`, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }))
      const printed = []
      const print = (text) => printed.push(text)
      const line = `proxy compare --rules - --config ${config} -f ${config}.json --node ${random.config.nodeName ?? 'node-a'}`
      await runCli(line.split(' '), { writeStdout: print, writeStderr: print, readStdin: async () => rules })
      expect.soft(printed.join(''), `seed ${seed}`).toMatch(/^\d+ packets: \d+ same, 0 different, 0 not compared$/m)
    }
  },
  clusters * 180_000,
)
