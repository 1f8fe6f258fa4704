// The expected messages are those that kube-proxy 1.37.2 prints for `--write-config-to` with the same lines in its
// file.
// Files covered here: 'check', 'parse', 'defaults', 'load'.

import { loadConfiguration } from '@kubewire/iptables-gen/config'
import { describe, expect, it } from 'vitest'
import { readFlags } from '../flags.ts'

const head = 'apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\n'
const bit = 'must be within the range [0, 31]'
const greater = 'must be greater than or equal to'
const noCidr = "must be a valid CIDR or one of the keywords 'primary', 'localhost', 'all'"
const noPair = 'must be a either a single CIDR or dual-stack pair of CIDRs (e.g. [10.100.0.0/16, fde4:8dba:82e1::/48]'
const modes = '"ClusterCIDR", "NodeCIDR", "BridgeInterface", "InterfaceNamePrefix", ""'

async function load(lines: string, ...argv: readonly string[]) {
  return loadConfiguration(readFlags(['--config', 'x.yaml', ...argv]), async () => `${head}${lines}\n`)
}

describe('an invalid configuration file', () => {
  it.each([
    ['mode: IPTables', 'Mode.ProxyMode: Invalid value: "IPTables": must be iptables, ipvs, nftables or blank'],
    [
      'mode: ipvs\nfeatureGates: {KubeProxyIPVS: false}',
      'Mode.ProxyMode: Invalid value: "ipvs": must be iptables, nftables or blank',
    ],
    ['iptables: {masqueradeBit: 40}', `KubeProxyIPTablesConfiguration.MasqueradeBit: Invalid value: 40: ${bit}`],
    [
      'mode: nftables\niptables: {masqueradeBit: 40}',
      `KubeProxyIPTablesConfiguration.MasqueradeBit: Invalid value: 40: ${bit}`,
    ],
    [
      'mode: nftables\nnftables: {masqueradeBit: -1}',
      `KubeProxyNFTablesConfiguration.MasqueradeBit: Invalid value: -1: ${bit}`,
    ],
    [
      'iptables: {minSyncPeriod: 31s}',
      `SyncPeriod: Invalid value: "31s": ${greater} KubeProxyConfiguration.MinSyncPeriod`,
    ],
    ['iptables: {minSyncPeriod: -1s}', `MinSyncPeriod: Invalid value: "-1s": ${greater} 0`],
    ['configSyncPeriod: -1s', 'ConfigSyncPeriod: Invalid value: "-1s": must be greater than 0'],
    [
      'conntrack: {udpTimeout: -3s}',
      `KubeProxyLinuxConfiguration.KubeProxyConntrackConfiguration.UDPTimeout: Invalid value: "-3s": ${greater} 0`,
    ],
    ['nodePortAddresses: [primary, primary]', 'NodePortAddresses[1]: Duplicate value: "primary"'],
    ['nodePortAddresses: [10.0.0.1]', `NodePortAddresses[0]: Invalid value: "10.0.0.1": ${noCidr}`],
    ['detectLocalMode: Foo', `DetectLocalMode: Unsupported value: "Foo": supported values: ${modes}`],
    [
      'clusterCIDR: 10.0.0.0/8,10.1.0.0/16',
      `DetectLocalConfiguration.ClusterCIDRs: Invalid value: ["10.0.0.0/8","10.1.0.0/16"]: ${noPair}`,
    ],
    [
      'showHiddenMetricsForVersion: "1.30"',
      'ShowHiddenMetricsForVersion: Invalid value: "1.30": invalid showHiddenMetricsForVersion: showHiddenMetricsForVersion: ' +
        `Invalid value: "1.30": must be omitted or have the value '1.36'; only the previous minor version is allowed`,
    ],
  ])('is rejected for %s', async (lines, wanted) => {
    const { configuration, problems } = await load(lines)
    expect(configuration).toBeUndefined()
    const errors = problems.filter((problem) => problem.severity === 'error')
    expect(errors.map(({ path, message }) => `${path}: ${message}`)).toEqual([
      expect.stringContaining(`KubeProxyConfiguration.${wanted}`),
    ])
  })

  it.each([
    ['logging: {format: foo}', 'logging.format: Invalid value: "foo": Unsupported log format'],
    ['logging: {flushFrequency: -1s}', 'logging.flushFrequency: Invalid value: "-1s": Must be greater than zero'],
  ])('is rejected for %s', async (lines, wanted) => {
    const { problems } = await load(lines)
    expect(problems.map(({ path, message }) => `${path}: ${message}`)).toEqual([wanted])
  })
})

describe('a valid configuration file', () => {
  it.each([
    ['addresses with leading zeros', 'bindAddress: 010.0.0.1\nclusterCIDR: 010.0.0.0/8', {}],
    [
      'a list of nodePortAddresses with keywords and a CIDR',
      'nodePortAddresses: [primary, 010.0.0.0/8, localhost, all]',
      {},
    ],
    [
      'an out-of-range nftables masqueradeBit in iptables mode, which is ignored',
      'nftables: {masqueradeBit: 40}',
      { masqueradeBit: 14 },
    ],
    [
      'empty nodePortAddresses in nftables mode, which default to primary',
      'mode: nftables\nnodePortAddresses: []',
      { nodePortAddresses: ['primary'] },
    ],
    ['logging.format json', 'logging: {format: json}', { logsJson: true }],
  ])('loads without warnings with %s', async (_what, lines, wanted) => {
    const { configuration, problems } = await load(lines)
    expect(problems).toEqual([])
    expect(configuration).toMatchObject(wanted)
  })

  it('has its logging settings overridden by -v and --logging-format', async () => {
    const { configuration } = await load('logging: {verbosity: 1}', '-v=3', '--logging-format=json')
    expect(configuration).toMatchObject({ verbosity: 3, logsJson: true })
  })
})

it.each([
  ['mode: nftables\nnodePortAddresses: [primary, localhost]', 1],
  ['mode: nftables\nnodePortAddresses: [127.0.0.0/8]', 1],
  ['mode: nftables\nnodePortAddresses: ["::1/128"]', 1],
  ['mode: nftables\nnodePortAddresses: [0.0.0.0/0]', 0],
  ['mode: nftables\nfeatureGates: {KubeProxyNFTablesLocalhostNodePorts: true}', 0],
  ['mode: nftables\nnodePortAddresses: [localhost]\nfeatureGates: {KubeProxyNFTablesLocalhostNodePorts: false}', 0],
  ['mode: iptables\nnodePortAddresses: [localhost]', 0],
])('accepts %j with %i warnings about NodePorts on loopback', async (text, count) => {
  const { configuration, problems } = await load(text)
  expect(configuration).toBeDefined()
  expect(problems).toMatchObject(Array(count).fill({ severity: 'warning', path: 'nodePortAddresses' }))
})

describe('flags', () => {
  it.each([
    ['--bind-address=foo', 'invalid argument "foo" for "--bind-address" flag: "foo" is not a valid IP address'],
    ['--vmodule=foo', 'invalid argument "foo" for "--vmodule" flag: "foo" does not have the pattern=N format'],
    [
      '--feature-gates=KubeProxyIPVS=maybe',
      'invalid argument "KubeProxyIPVS=maybe" for "--feature-gates" flag: invalid value of KubeProxyIPVS: maybe, ' +
        'err: strconv.ParseBool: parsing "maybe": invalid syntax',
    ],
    ['--config-sync-period=0', 'Invalid value: "0s": must be greater than 0'],
  ])('rejects %s', async (flag, wanted) => {
    const { configuration, problems } = await loadConfiguration(readFlags([flag]), async () => '')
    expect(configuration).toBeUndefined()
    expect(problems.map((problem) => problem.message)).toContain(wanted)
  })

  it("accepts Go's boolean spellings F and 1 in --feature-gates", () => {
    const flags = readFlags(['--feature-gates=KubeProxyIPVS=F,AllowServiceExternalIPs=1'])
    expect(flags.values.get('featureGates')).toEqual({ KubeProxyIPVS: false, AllowServiceExternalIPs: true })
  })
})

it.each([
  ['0', 5000],
  ['2000000000', 2000],
  ['3s', 3000],
])('logging.flushFrequency: %s is %i ms', async (text, ms) => {
  const file = `${head}logging: {flushFrequency: ${text}}`
  const { configuration } = await loadConfiguration(readFlags(['--config', 'x.yaml']), async () => file)
  expect(configuration?.values.get('logging.flushFrequency')).toBe(ms)
})
