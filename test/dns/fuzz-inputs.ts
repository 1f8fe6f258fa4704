// What the fuzzer sends to the daemon: queries, upstream responses and API objects, valid and broken.

import { queryOf } from '@kubewire/dns-core'
import { encodeQuery } from '@kubewire/dns-core/internal'
import type { KubeObject } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { seeded } from '../differential/seeded.ts'
import { replyTo, type UpstreamScript, wireAddresses, wireRecord, wireSoa } from './mock-upstream.ts'

const types = [1, 1, 1, 1, 28, 28, 0, 2, 5, 6, 12, 13, 15, 16, 33, 35, 39, 41, 43, 46, 47, 65, 250, 251, 252, 255]
const longName = `${`${'a'.repeat(61)}.`.repeat(4)}test.`

export function fuzzInputs(seed: number) {
  const random = seeded(seed).next
  const below = (limit: number) => Math.floor(random() * limit)
  const pick = <T>(...choices: T[]) => choices[below(choices.length)] as T
  const noise = (length: number) => Buffer.from(Array.from({ length }, () => pick(0, 1, 12, 0xc0, below(256))))
  const damage = (message: Uint8Array) => {
    const bytes = Buffer.from(message)
    for (let i = below(4); i > 0; i--) bytes[below(bytes.length)] = pick(0, 1, 46, 63, 64, 92, 0xc0, 255, below(256))
    return pick(bytes, bytes, bytes.subarray(0, below(bytes.length)), Buffer.concat([bytes, noise(below(40))]))
  }
  const name = () =>
    pick(
      `n${below(30)}.example.test.`,
      `N${below(1e9)}.Example.test.`,
      `s${below(8)}.shop.svc.cluster.local.`,
      `${pick('_http._tcp', '*', '10-20-3-4')}.s${below(8)}.shop.${pick('svc', 'pod')}.cluster.local.`,
      `n${below(1e9)}.test.${pick('shop.svc.', 'svc.', '')}cluster.local.`,
      `${below(9)}.3.20.10.in-addr.arpa.`,
      pick('.', 'cluster.local.', longName, '\\000\\.\\255.test.'),
    )
  const query = () => {
    const option = () => ({
      code: pick(3, 8, 10, 12, 65_001),
      data: new Uint8Array(below(50) === 0 ? 30_000 : pick(0, 8, 1000)),
    })
    const edns = {
      udpSize: pick(0, 512, 1232, 65_535),
      version: below(20) === 0 ? 1 : 0,
      dnssecOk: pick(true, false),
      options: Array.from({ length: below(3) }, option),
    }
    const bytes = encodeQuery(queryOf(name(), pick(...types), { id: below(65_536), ...pick({}, { edns }) }))
    return below(3) === 0 ? damage(bytes) : bytes
  }
  const upstream: UpstreamScript = (asked, send, { socket }) =>
    pick<() => unknown>(
      () => send(replyTo(asked, wireAddresses(below(5)))),
      () => send(replyTo(asked, wireAddresses(below(20) === 0 ? 3000 : 60))),
      () => send(replyTo(asked, [], 0x8180 | pick(0, 3, below(16)), [wireSoa])),
      () => send(replyTo(asked, [wireRecord(5, [0xc0, 12]), ...wireAddresses(2)], 0x8000 | below(0x8000))),
      () => send(replyTo(asked, [wireRecord(pick(...types), noise(below(30)))])),
      () => send(replyTo(asked, [wireRecord(1, []), ...wireAddresses(2)])),
      () => send(replyTo(asked, wireAddresses(60), 0x8380).subarray(0, 512)),
      () => send(damage(replyTo(asked, wireAddresses(2), 0x8180, [wireSoa]))),
      () => [noise(below(14)), asked, replyTo(asked), replyTo(asked)].map(send),
      () => setTimeout(send, below(2500), replyTo(asked)).unref(),
      // Silence over UDP.
      () => (below(2) === 0 ? socket?.resetAndDestroy() : socket?.end(noise(3))),
    )()
  const object = () => {
    const key = `shop/s${below(8)}`
    const externalName = pick(name(), `${'a'.repeat(64)}.test`, 'a..b', '', `${longName}${longName}`)
    const hostname = pick('a', 'b'.repeat(70), 'a.b')
    return pick<KubeObject>(
      service(key, { type: 'ExternalName', externalName }),
      service(key, { clusterIPs: [pick('None', '10.96.1.1', 'fd00::1', 'nonsense')] }),
      endpointSlice(key, [{ addresses: [`10.20.3.${below(9)}`], hostname }, '10.20.3.200']),
    )
  }
  return { below, query, upstream, object }
}
