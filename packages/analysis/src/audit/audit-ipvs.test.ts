import { expect, it } from 'vitest'
import { auditIpvs, proxyConfigurationsInObjects, proxyConfigurationsInText } from './audit-ipvs.ts'

const head = 'apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\n'
const audited = (text, mode = 'nftables') =>
  auditIpvs(proxyConfigurationsInText(text, { kind: 'File', name: 'f' }), mode)
const everywhere = 'nodePortAddresses: [0.0.0.0/0]'

it.each([
  ['nftables', '', ['nodePortAddresses']],
  ['nftables', everywhere, []],
  ['iptables', '', ['iptables.localhostNodePorts']],
  ['iptables', 'nodePortAddresses: [192.0.2.0/24]', []],
  ['iptables', 'iptables: { localhostNodePorts: false, masqueradeAll: true }', []],
  ['nftables', `${everywhere}\nipvs: { strictARP: true, udpTimeout: 5s }`, ['ipvs.strictARP', 'ipvs.udpTimeout']],
  ['nftables', `${everywhere}\nipvs: { excludeCIDRs: [192.0.2.9/32] }`, ['ipvs.excludeCIDRs']],
  ['nftables', `${everywhere}\niptables: { masqueradeAll: true }`, ['iptables.masqueradeAll']],
  ['nftables', `${everywhere}\nipvs: { syncPeriod: 5s, minSyncPeriod: 2s }`, ['ipvs.syncPeriod', 'ipvs.minSyncPeriod']],
])('on the way to %s, %j changes %j', (mode, lines, fields) => {
  const names = audited(`${head}mode: ipvs\n${lines}`, mode).entries.map(({ name }) => name)
  expect(names.filter((name) => name !== 'ipvs.scheduler')).toEqual(['mode', ...fields])
})

it.each([
  ['sh', /sessionAffinity/],
  ['lc', /less evenly/],
  ['""', /equal shares/],
])('says what to do about the scheduler %s', (scheduler, action) => {
  const { entries } = audited(`${head}mode: ipvs\nipvs: { scheduler: ${scheduler} }`)
  expect(entries.find(({ name }) => name === 'ipvs.scheduler').elsewhere).toMatch(action)
})

it('has nothing to say about another mode, and reports a file that it cannot read', () => {
  expect(audited(`${head}mode: iptables\nipvs: { strictARP: true }`)).toEqual({ entries: [], problems: [] })
  expect(audited(`${head}mode: [ipvs`).problems).toMatchObject([{ severity: 'error' }])
})

it.each([
  ['nftables', 'iptables', 1],
  ['ipvs', 'nftables', 1],
  ['ipvs', 'iptables', 0],
  ['iptables', 'nftables', 0],
])('in mode %s, with %s in place of ipvs, warns %i times of NodePorts on loopback', (mode, next, count) => {
  const { problems } = audited(`${head}mode: ${mode}\nnodePortAddresses: [primary, localhost]`, next)
  expect(problems).toMatchObject(Array(count).fill({ severity: 'warning', path: 'nodePortAddresses' }))
})

it("finds the configuration in kubeadm's file and in a ConfigMap", () => {
  const text = `kind: ClusterConfiguration\n---\n${head}mode: ipvs\n`
  expect(audited(text).entries[0].name).toBe('mode')
  const metadata = { name: 'kube-proxy', namespace: 'kube-system' }
  const found = proxyConfigurationsInObjects([{ kind: 'ConfigMap', metadata, data: { a: text, b: 'kind: Config' } }])
  expect(found.map(({ object }) => object)).toEqual([{ kind: 'ConfigMap', ...metadata }])
})

it("reports kubeadm's config.conf without a kind, naming the ConfigMap", () => {
  const map = { kind: 'ConfigMap', metadata: { name: 'kube-proxy' }, data: { 'config.conf': 'mode: ipvs' } }
  const [problem] = auditIpvs(proxyConfigurationsInObjects([map]), 'nftables').problems
  expect(problem).toMatchObject({ severity: 'error', object: { kind: 'ConfigMap', name: 'kube-proxy' } })
})
