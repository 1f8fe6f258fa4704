import { describe, expect, it } from 'vitest'
import { withDefaults } from './defaults.ts'
import type { FieldValue } from './fields.ts'
import { detectNodeIps } from './node-ips.ts'
import { conntrackSettings, countCpus, needsRouteLocalnet, planSysctls, wantedHashSize } from './sysctls.ts'

const settings = (values: Readonly<Record<string, FieldValue>>, cpus: number) =>
  conntrackSettings(withDefaults(new Map(Object.entries(values))).conntrack, cpus)
const timeouts = { nf_conntrack_tcp_timeout_established: 86_400, nf_conntrack_tcp_timeout_close_wait: 3600 }

describe('the settings of connection tracking', () => {
  it.each([
    ['grow with the CPUs', {}, 8, { nf_conntrack_max: 262_144, ...timeouts }],
    ['have a floor', {}, 2, { nf_conntrack_max: 131_072, ...timeouts }],
    [
      'keep a minimum above the ceiling',
      { 'conntrack.min': 2_097_152 },
      2,
      { nf_conntrack_max: 2_097_152, ...timeouts },
    ],
    ['keep that minimum on many CPUs too', { 'conntrack.min': 3e6 }, 128, { nf_conntrack_max: 3e6, ...timeouts }],
    ['have a ceiling', {}, 128, { nf_conntrack_max: 1_048_576, ...timeouts }],
    ['leave the limit alone', { 'conntrack.maxPerCore': 0 }, 8, timeouts],
    [
      'leave timeouts of 0 alone and can be liberal',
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

  it('ask for a hash table of a quarter of the limit', () => {
    expect([wantedHashSize(262_144, 65_535), wantedHashSize(262_144, 65_536)]).toEqual([65_536, undefined])
  })
})

describe('the list of online CPUs', () => {
  it.each([
    ['0', 1],
    ['0-3\n', 4],
    ['0-3,8,10-11', 7],
    ['', undefined],
    ['none', undefined],
  ])('%j', (list, wanted) => expect(countCpus(list)).toBe(wanted))
})

it.each([
  [undefined, true],
  [999, true],
  [1000, false],
  [2000, false],
])('with a table of %s entries, raises it to 1,000: %s', (present, isRaised) => {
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
])('with %j and the families %j, routes 127.0.0.0/8: %s', (values, families, expected) => {
  expect(
    needsRouteLocalnet(withDefaults(new Map(Object.entries(values))), detectNodeIps([], '0.0.0.0'), families),
  ).toBe(expected)
})
