// The text of `generateRules` in a real kernel, beside the rules of another program.

import { generateRules } from '@kubewire/iptables-gen'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { expect, it, onTestFinished } from 'vitest'
import { whyNoProxy } from '../harness/guards.ts'
import { createNetns } from '../harness/netns.ts'

const backend = 'http.createServer((request, response) => response.end(request.socket.localAddress)).listen(8080)'
const families = {
  4: { iptables: 'iptables', clusterIP: '10.96.4.4', url: '10.96.4.4', pods: ['10.244.0.1', '10.244.0.2'] },
  6: { iptables: 'ip6tables', clusterIP: 'fd00:96::4', url: '[fd00:96::4]', pods: ['fd00:244::1', 'fd00:244::2'] },
}

it.skipIf(whyNoProxy() !== undefined).each([
  ['iptables', 4],
  ['iptables', 6],
  ['nftables', 4],
  ['nftables', 6],
])('%s, IPv%i: a connection works after each load, and other rules stay', async (mode, family) => {
  const { iptables, clusterIP, url, pods } = families[family]
  const netns = await createNetns('rules')
  onTestFinished(netns.close)
  await netns.addAddresses([...pods, clusterIP])
  netns.start({ program: process.execPath, args: ['-e', backend] })
  await netns.mustRun(iptables, ['-t', 'nat', '-A', 'OUTPUT', '-m', 'comment', '--comment', 'foreign'])
  const sizes = new Set()
  for (const pod of pods) {
    const objects = [
      service('shop/web', { clusterIP, clusterIPs: [clusterIP], ipFamilies: [`IPv${family}`] }),
      endpointSlice('shop/web', [pod]),
    ]
    const { text, command } = generateRules(objects, {
      mode,
      family,
      installed: await (mode === 'nftables'
        ? netns.mustRun('nft', ['list', 'ruleset'])
        : netns.mustRun(`${iptables}-save`)),
    })
    await netns.mustRun(command[0], command.slice(1), { input: text })
    await expect
      .poll(async () => (await netns.run('curl', ['-gsm', '2', '--noproxy', '*', url])).stdout, { timeout: 30_000 })
      .toContain(pod)
    sizes.add((await netns.mustRun('nft', ['list', 'ruleset'])).split('\n').length)
  }
  expect(sizes.size).toBe(1)
  expect(await netns.mustRun(`${iptables}-save`)).toContain('foreign')
})

it.skipIf(whyNoProxy() !== undefined).each([
  ['iptables-nft', 4, '127.0.0.0/8'],
  ['iptables-legacy', 4, '127.0.0.0/8'],
  ['ip6tables-nft', 6, '::1'],
])("%s: loads with and without KUBE-FIREWALL, and keeps the kubelet's rule in it", async (iptables, family, range) => {
  const netns = await createNetns('rules')
  onTestFinished(netns.close)
  const { text } = generateRules([], { family, localhostNodePorts: false })
  const load = () => netns.mustRun(`${iptables}-restore`, ['--noflush', '--wait'], { input: text })
  await load()
  await netns.run(iptables, ['-w', '-N', 'KUBE-FIREWALL'])
  await netns.mustRun(iptables, ['-w', '-A', 'KUBE-FIREWALL', '-d', range, '!', '-s', range, '-j', 'DROP'])
  await load()
  expect(await netns.mustRun(iptables, ['-w', '-S', 'KUBE-FIREWALL'])).toContain('-j DROP')
})
