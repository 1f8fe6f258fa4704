import { expect, it } from 'vitest'
import { configureCase } from './configure-case.ts'

it.each([
  [
    { mode: 'nftables', nftables: { masqueradeAll: true, masqueradeBit: 3 } },
    { masqueradeAll: true, masqueradeBit: 3 },
  ],
  [{ mode: 'nftables', iptables: { masqueradeAll: true } }, { masqueradeAll: false }],
  [{ iptables: { masqueradeAll: true, syncPeriod: 30 } }, { masqueradeAll: true }],
  [{ clusterCIDR: 'fd00::/48, 10.244.0.0/16' }, { detector: { cidr: { text: '10.244.0.0/16' } } }],
])('derives the same generator options as the daemon from the scenario config %j', (config, options) => {
  expect(configureCase({ nodeName: 'a', ...config })(undefined, 4)).toMatchObject(options)
})
