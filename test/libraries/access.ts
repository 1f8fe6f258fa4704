// Whether the result of a call lets the outsider in, as the simulators see it.

import { parseSave, simulatePacket } from '@kubewire/iptables-gen'
import { parseIp } from '@kubewire/kube-model'
import { parseConfig, simulateRequest } from '@kubewire/nginx-gen'
import type { Loose } from './damage.ts'
import { outsider } from './protected-clusters.ts'

const trees = new WeakMap<object, Loose>()

/** The parsed nginx.conf of a result of `generateNginx`. */
export function treeOf(result: Loose): Loose {
  if (!trees.has(result)) trees.set(result, parseConfig(result.files.at(-1).content).value)
  return trees.get(result)
}

/** Without credentials. */
export function admits(result: Loose, url: string): boolean {
  const { protocol, host, pathname } = new URL(url)
  const request: Loose = { scheme: protocol.slice(0, -1), host, path: pathname, clientAddress: outsider }
  const { outcome, server, location } = simulateRequest(treeOf(result), request)
  const has = (block: Loose, name: string) => block?.children.some((node: Loose) => node.name === name)
  const needsCredentials =
    (protocol === 'https:' && has(server, 'ssl_verify_client')) || location.some((one) => has(one, 'auth_request'))
  return outcome.kind === 'proxy' && outcome.upstream !== 'upstream-default-backend' && !needsCredentials
}

/** To port 80. */
export function delivers({ text }: Loose, address: string): boolean {
  const packet: Loose = {
    entry: 'arriving',
    protocol: 'tcp',
    source: parseIp(outsider),
    destination: parseIp(address),
    sourcePort: 40_000,
    destinationPort: 80,
  }
  const rules = parseSave(text.replaceAll(/^-I /gm, '-A '), { family: 4 }).value
  const { outcomes } = simulatePacket(rules, packet, { localAddresses: [] })
  return outcomes.some(({ verdict, packet }) => verdict === 'accept' && packet.isDnat)
}

/** To an IPv4 address. */
export async function resolves(resolver: Loose, name: string): Promise<boolean> {
  const { answers } = await resolver.answer({ questions: [{ type: 'A', name }] }, { address: outsider })
  return answers.length > 0
}
