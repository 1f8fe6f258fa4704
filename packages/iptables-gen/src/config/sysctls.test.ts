import { describe, expect, it } from 'vitest'
import { withDefaults } from './defaults.ts'
import type { FieldValue } from './fields.ts'
import { detectNodeIps } from './node-ips.ts'
import {
  buildConntrackSysctls,
  countCpus,
  desiredConntrackHashSize,
  needsRouteLocalnet,
  planSysctls,
} from './sysctls.ts'

const settings = (values: Readonly<Record<string, FieldValue>>, cpus: number) =>
  buildConntrackSysctls(withDefaults(new Map(Object.entries(values))).conntrack, cpus)
const timeouts = { nf_conntrack_tcp_timeout_established: 86_400, nf_conntrack_tcp_timeout_close_wait: 3600 }

describe('buildConntrackSysctls', () => {
  it.each([
    ['scales nf_conntrack_max with 8 CPUs', {}, 8, { nf_conntrack_max: 262_144, ...timeouts }],
    ['raises nf_conntrack_max to the default minimum with 2 CPUs', {}, 2, { nf_conntrack_max: 131_072, ...timeouts }],
    [
      'uses a conntrack.min above the cap with 2 CPUs',
      { 'conntrack.min': 2_097_152 },
      2,
      { nf_conntrack_max: 2_097_152, ...timeouts },
    ],
    [
      'uses a conntrack.min above the cap with 128 CPUs',
      { 'conntrack.min': 3e6 },
      128,
      { nf_conntrack_max: 3e6, ...timeouts },
    ],
    ['caps nf_conntrack_max at 1,048,576 with 128 CPUs', {}, 128, { nf_conntrack_max: 1_048_576, ...timeouts }],
    ['omits nf_conntrack_max when maxPerCore is 0', { 'conntrack.maxPerCore': 0 }, 8, timeouts],
    [
      'omits a timeout of 0, and sets tcpBeLiberal and the UDP timeout',
      { 'conntrack.tcpEstablishedTimeout': 0, 'conntrack.tcpBeLiberal': true, 'conntrack.udpTimeout': 30_000 },
      8,
      {
        nf_conntrack_max: 262_144,
        nf_conntrack_tcp_timeout_close_wait: 3600,
        nf_conntrack_tcp_be_liberal: 1,
        nf_conntrack_udp_timeout: 30,
      },
    ],
  ])('%s', (_what, values, cpus, wanted) => expect(settings(values as never, cpus)).toEqual(wanted))

  it('grows the hash table only if it is below a quarter of the limit', () => {
    expect([desiredConntrackHashSize(262_144, 65_535), desiredConntrackHashSize(262_144, 65_536)]).toEqual([
      65_536,
      undefined,
    ])
  })
})

describe('countCpus', () => {
  it.each([
    ['0', 1],
    ['0-3\n', 4],
    ['0-3,8,10-11', 7],
    ['', undefined],
    ['none', undefined],
  ])('counts the CPUs in %j, or gives undefined if it is not a CPU list', (list, wanted) =>
    expect(countCpus(list)).toBe(wanted),
  )
})

it.each([
  [undefined, true],
  [999, true],
  [1000, false],
  [2000, false],
])('with a current nf_conntrack_max of %s, sets it to 1,000: %s', (present, isRaised) => {
  expect(planSysctls({ nf_conntrack_max: 1000, nf_conntrack_udp_timeout: 30 }, present)).toEqual([
    ...(isRaised ? [['net/netfilter/nf_conntrack_max', 1000]] : []),
    ['net/netfilter/nf_conntrack_udp_timeout', 30],
  ])
})

it.each([
  [{}, [4, 6], true],
  [{}, [6], false],
  [{ mode: 'nftables', nodePortAddresses: ['0.0.0.0/0'] }, [4], false],
  [{ 'iptables.localhostNodePorts': false }, [4], false],
  [{ nodePortAddresses: ['192.0.2.0/24'] }, [4], false],
])('with %j and the families %j, needs route_localnet: %s', (values, families, expected) => {
  expect(
    needsRouteLocalnet(withDefaults(new Map(Object.entries(values))), detectNodeIps([], '0.0.0.0'), families),
  ).toBe(expected)
})
