// After any sequence of loads with `installed`, the kernel has the rules of one fresh load. Session affinity and open
// connections survive.

import { generateRules } from '@kubewire/iptables-gen'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { expect, it, onTestFinished } from 'vitest'
import { whyNoProxy } from '../harness/guards.ts'
import { createNetns } from '../harness/netns.ts'
import { forSeeds } from '../policy/for-seeds.ts'

const timeout = 180_000 + 1000 * Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 0)
const families = {
  4: {
    save: 'iptables-save',
    pod: '10.244.0.',
    cluster: '10.96.4.',
    outside: '203.0.113.',
    ranges: ['192.0.2.0/24', '10.1.0.1/32'],
  },
  6: {
    save: 'ip6tables-save',
    pod: 'fd00:244::',
    cluster: 'fd00:96::',
    outside: 'fd00:5::',
    ranges: ['fd00:1::/64', 'fd00:2::1/128'],
  },
}

// For each line of input: the endpoint of a new connection, and that of the connection which stays open.
const client = `
const ask = (socket) => new Promise((answered) => socket.once('data', answered).write('?'))
net.createServer((socket) => socket.on('data', () => socket.write(socket.localAddress)).on('error', () => {})).listen(8080)
let open
readline.createInterface(process.stdin).on('line', async (address) => {
  open ??= net.connect(80, address)
  const fresh = net.connect(80, address)
  console.log(await ask(fresh) + ' ' + await ask(open))
  fresh.destroy()
})`

function randomObjects(random, family) {
  const { pod, cluster, outside, ranges } = families[family]
  const addressed = (at) => ({ clusterIP: cluster + at, clusterIPs: [cluster + at], ipFamilies: [`IPv${family}`] })
  const pods = [1, 2, 3, 4].map((at) => pod + at)
  const others = random.some([2, 3, 4, 5], 0.7).map((at) => {
    const spec = {
      ...addressed(at),
      type: random.pick(['ClusterIP', 'NodePort', 'LoadBalancer']),
      ports: [{ name: 'http', port: random.pick([80, 81]), nodePort: 30_000 + at }],
      sessionAffinity: random.pick(['None', 'ClientIP']),
      sessionAffinityConfig: { clientIP: { timeoutSeconds: random.pick([90, 10_800]) } },
      externalTrafficPolicy: random.pick(['Cluster', 'Local']),
      loadBalancerSourceRanges: random.some(ranges, 0.4),
    }
    const status = { loadBalancer: { ingress: [{ ip: outside + at }] } }
    return [{ ...service(`shop/s${at}`, spec), status }, endpointSlice(`shop/s${at}`, random.some(pods, 0.6))]
  })
  const sticky = service('shop/sticky', { ...addressed(1), sessionAffinity: 'ClientIP' })
  return [sticky, endpointSlice('shop/sticky', pods), others]
}

/** The rules of each chain, without what depends on the order of loads or on traffic. */
function comparable(mode, text) {
  if (mode === 'nftables') {
    const blocks = text
      .match(/^\t\w+ \S+ \{\n[\s\S]*?^\t\}/gm)
      .map((block) => block.replace(/^\t\tsize \d+.*\n/m, '').replace(/(timeout \w+\n)\t\telements = .*\n/, '$1'))
    const sorted = (_, list) =>
      list
        .split(',')
        .map((one) => one.trim())
        .sort()
        .join()
    return blocks.map((block) => block.replace(/elements = \{([^}]*)\}/, sorted)).sort()
  }
  const lines = text.split('\n').filter((line) => /^[*:-]/.test(line))
  return lines.map((line) => line.replace(/ \[\d+:\d+\]$/, ''))
}

it.skipIf(whyNoProxy() !== undefined).each([
  ['iptables', 4],
  ['iptables', 6],
  ['nftables', 4],
  ['nftables', 6],
])('%s, IPv%i', { timeout }, async (mode, family) => {
  const { save, pod, cluster } = families[family]
  const [netns, fresh] = [await createNetns('again'), await createNetns('fresh')]
  onTestFinished(() => Promise.all([netns.close(), fresh.close()]))
  await netns.addAddresses([...[1, 2, 3, 4].map((at) => pod + at), cluster + 1])
  const list = (where, ...flags) =>
    mode === 'nftables' ? where.mustRun('nft', [...flags, 'list', 'ruleset']) : where.mustRun(save)
  const load = async (where, objects, installed) => {
    const { text, command } = generateRules(objects, { mode, family, nodeName: 'node-a', installed })
    await where.mustRun(command[0], command.slice(1), { input: text })
  }
  const asker = netns.start({ program: process.execPath, args: ['-e', client] })
  const answers = []
  asker.onLine((line) => answers.push(line))

  await forSeeds(async (random) => {
    if (answers.length === 0) for (const _ of ['once', 'twice']) await load(netns, randomObjects(random, family))
    for (let round = 0; round < 10; round++) {
      const objects = randomObjects(random, family)
      await load(netns, objects, await list(netns, ...random.some(['-y'], 0.5)))
      await fresh.mustRun('nft', ['flush', 'ruleset'])
      await load(fresh, objects)
      expect(comparable(mode, await list(netns, '-s'))).toEqual(comparable(mode, await list(fresh, '-s')))
      expect(generateRules(objects, { mode, family, nodeName: 'node-a', installed: await list(netns) }).text).toBe('')
      const count = answers.length
      asker.write(`${cluster}1\n`)
      await asker.waitUntil(() => answers.length > count, 60_000)
    }
  })
  expect(new Set(answers.map((line) => line.split(' ')[0])).size).toBe(1)
  expect(new Set(answers.map((line) => line.split(' ')[1])).size).toBe(1)
})
