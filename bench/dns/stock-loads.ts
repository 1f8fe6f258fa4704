// The loads of the benchmark with kubeadm's Corefile, and the upstream behind them.

import { seeded } from '../../test/differential/seeded.ts'
import {
  questionEnd,
  replyTo,
  type UpstreamScript,
  wireAddresses,
  wireRecord,
  wireSoa,
} from '../../test/dns/mock-upstream.ts'
import { nameOfService } from './objects.ts'

/** One row of the table. */
export interface StockLoad {
  readonly name: string
  /** The dnsperf lines of the i-th lookup; `i` never repeats. */
  lookup(i: number): string | readonly string[]
  /** Queries a round, default 40,000. */
  readonly queries?: number
  /** Further dnsperf flags. */
  readonly flags?: string
  /** The right response codes, default NOERROR. */
  readonly rcodes?: string
  /** A further directive; such a load gets servers of its own. */
  readonly directive?: string
  /** CoreDNS's CPU time divided by that of coredns-ts. */
  readonly goal?: number
}

/** Services in the cluster. */
export const stockServices = 1000

const searchList = ['team-1.svc.cluster.local', 'svc.cluster.local', 'cluster.local']
const topDomains = ['com', 'com', 'com', 'net', 'io', 'org', 'dev', 'internal']
const random = seeded(1).next
const hot = (i: number): string => `${nameOfService((i % 900) + Math.floor((i % 900) / 9))} A`
const bothFamilies = (names: readonly string[]): string[] => names.flatMap((name) => [`${name} A`, `${name} AAAA`])
const searched = (name: string): string[] => searchList.map((domain) => `${name}.${domain}`)

/** A rank from 0, drawn with a probability close to 1 / (rank + 1). */
function zipf(count: number): number {
  return Math.floor((count + 1) ** random()) - 1
}

/** What a resolver with `ndots:5` sends: half of the lookups are for `SERVICE.NAMESPACE`, half for external names. */
function podLookup(i: number): string[] {
  if (i % 2 === 0)
    return bothFamilies(searched(nameOfService(zipf(stockServices)).replace(/\.svc\..*/, '')).slice(0, 2))
  const rank = zipf(50_000)
  const name = `api.example-${rank}.${topDomains[rank % topDomains.length]}`
  return bothFamilies([...searched(name), name])
}

/** In running order. */
export const stockLoads: readonly StockLoad[] = [
  { name: 'hot cluster names', lookup: hot, goal: 6.8 },
  { name: 'hot, 3,000 a second', lookup: hot, queries: 4500, flags: '-Q 3000' },
  { name: 'headless names', lookup: (i) => `${nameOfService((i % 100) * 10 + 9)} A` },
  { name: 'EDNS cookies', lookup: hot, flags: '-E 10:0123456789abcdef' },
  { name: 'forwarded hits', lookup: (i) => `h${i % 500}.example.test A` },
  {
    name: 'new search-list NXDOMAIN',
    lookup: (i) => bothFamilies(searched(`b${i}.store.example.test`)),
    rcodes: 'NXDOMAIN',
    goal: 2.5,
  },
  { name: 'new single-label NXDOMAIN', lookup: (i) => bothFamilies(searched(`b${i}`)), rcodes: 'NXDOMAIN' },
  { name: 'forwarded misses', lookup: (i) => `m${i}.example.test A`, queries: 20_000, goal: 1.5 },
  { name: 'forwarded NXDOMAIN misses', lookup: (i) => `x${i}.example.test A`, queries: 20_000, rcodes: 'NXDOMAIN' },
  {
    name: 'forwarded, each name twice',
    lookup: (i) => [`t${i}.example.test A`, `t${i + 200}.example.test A`],
    queries: 20_000,
  },
  { name: 'Pod-like mix', lookup: podLookup, rcodes: 'NOERROR|NXDOMAIN', goal: 3 },
  { name: 'slow upstream', lookup: (i) => `s${i}.example.test A`, queries: 3000, flags: '-Q 2000 -q 900' },
  {
    name: 'dead upstream',
    lookup: (i) => `d${i}.example.test A`,
    queries: 6000,
    flags: '-Q 2000 -q 4000 -t 6',
    rcodes: 'SERVFAIL|REFUSED',
  },
  { name: 'hot with log', lookup: hot, directive: 'log', goal: 2 },
  {
    name: 'hot with an unrelated template',
    lookup: hot,
    directive: 'template ANY ANY unused.test {\nrcode NXDOMAIN\n}',
    goal: 4,
  },
]

/** Loads that only try to exhaust memory. */
export const overloads: readonly StockLoad[] = [
  { name: 'large responses', lookup: (i) => `l${i >> 2}.example.test TXT`, queries: 20_000, flags: '-m tcp' },
  {
    name: 'new NXDOMAIN, three times each',
    lookup: (i) => `r${Math.floor(i / 3)}.team-1.svc.cluster.local A`,
    queries: 90_000,
    rcodes: 'NXDOMAIN',
  },
  {
    name: 'dead upstream over TCP',
    lookup: (i) => `d${i}.example.test A`,
    queries: 6000,
    flags: '-m tcp -c 200 -q 6000 -t 6',
    rcodes: 'SERVFAIL|REFUSED',
  },
]

const ipv4 = wireAddresses(4)
const ipv6 = [1, 2].map((last) => wireRecord(28, [0x20, 1, 0x0d, 0xb8, ...new Uint8Array(11), last]))
// dnsperf cannot read much larger responses.
const large = [wireRecord(16, Buffer.alloc(4000, 99))]

/** Goes by the first letter: `x` does not exist, `s` takes 300 ms, `d` is never answered, `l` has 4 kB. */
export const stockUpstream: UpstreamScript = (query, send) => {
  const letter = String.fromCharCode(query[13] ?? 0)
  if (letter === 'x') send(replyTo(query, [], 0x8183, [wireSoa]))
  else if (letter === 's') setTimeout(send, 300, replyTo(query, ipv4))
  else if (letter === 'l') send(replyTo(query, large))
  else if (letter !== 'd') send(replyTo(query, query[questionEnd(query) - 3] === 28 ? ipv6 : ipv4))
}
