// The local cluster's network: one namespace for each node, joined by a bridge in a hub namespace that has no route out.

import { existsSync } from 'node:fs'
import { run } from '../../../tools/image/run.ts'
import { addresses, type IpFamily } from './addresses.ts'

/** Command prefix that enters the network namespace of a node or of `hub`. */
export function inNetwork(cluster: string, host: string): readonly string[] {
  return ['nsenter', `--net=/run/netns/${cluster}-${host}`]
}

export async function createNetwork(
  cluster: string,
  nodes: readonly string[],
  families: readonly IpFamily[],
): Promise<void> {
  const configure = (host: string, commands: readonly string[]): Promise<string> =>
    run([...inNetwork(cluster, host), 'ip', '-batch', '-'], { input: commands.join('\n') })
  const sysctl = (host: string, ...settings: readonly string[]): Promise<string> =>
    run([...inNetwork(cluster, host), 'sysctl', '-qw', ...settings])
  for (const host of ['hub', ...nodes]) {
    await run(['ip', 'netns', 'add', `${cluster}-${host}`])
    if (families.includes('IPv6'))
      await sysctl(host, 'net.ipv6.conf.default.accept_dad=0', 'net.ipv6.conf.all.accept_dad=0')
  }
  await configure('hub', [
    'link set lo up',
    'link add lan up type bridge',
    ...nodes.map((node) => `link add ${node} up master lan type veth peer name eth0 netns ${cluster}-${node}`),
  ])
  for (const family of families) {
    const { hub, lanBits, everything, node: addressOf, podsOf } = addresses[family]
    const routeToPods = (node: string): string => `route add ${podsOf(node)} via ${addressOf(node)}`
    await configure('hub', [`address add ${hub}/${lanBits} dev lan`, ...nodes.map(routeToPods)])
    for (const node of nodes) {
      await configure(node, [
        'link set lo up',
        'link set eth0 up',
        `address add ${addressOf(node)}/${lanBits} dev eth0`,
        `route add ${everything} via ${hub}`,
        ...nodes.filter((other) => other !== node).map(routeToPods),
      ])
      await sysctl(node, family === 'IPv4' ? 'net.ipv4.ip_forward=1' : 'net.ipv6.conf.all.forwarding=1')
    }
  }
}

export async function deleteNetwork(cluster: string, nodes: readonly string[]): Promise<void> {
  for (const host of ['hub', ...nodes])
    if (existsSync(`/run/netns/${cluster}-${host}`)) await run(['ip', 'netns', 'delete', `${cluster}-${host}`])
}
