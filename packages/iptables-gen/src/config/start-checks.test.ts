import { describe, expect, it } from 'vitest'
import { withDefaults } from './defaults.ts'
import type { FieldValue } from './fields.ts'
import { checkStartupConfig } from './start-checks.ts'

const check = (
  values: Readonly<Record<string, FieldValue>>,
  families: readonly (4 | 6)[] = [4],
  podCidrs: readonly string[] = [],
) =>
  checkStartupConfig({
    configuration: withDefaults(new Map(Object.entries(values))),
    podCidrs,
    families,
    primaryFamily: 4,
  })
const primary = { nodePortAddresses: ['primary'] }

describe('the startup checks on an IPv4-primary node', () => {
  it.each([
    [
      'accept an IPv4 cluster CIDR with primary NodePort addresses',
      { ...primary, clusterCIDR: '10.244.0.0/16' },
      [4],
      0,
      0,
    ],
    ['warn when nodePortAddresses is unset', { clusterCIDR: '10.244.0.0/16' }, [4], 1, 0],
    ['fail for an IPv6 cluster CIDR on a single-stack node', { ...primary, clusterCIDR: 'fd00::/48' }, [4], 0, 1],
    [
      'warn about an IPv6-only cluster CIDR on a dual-stack node',
      { ...primary, clusterCIDR: 'fd00::/48' },
      [4, 6],
      1,
      0,
    ],
    [
      'accept an IPv4-only cluster CIDR on a dual-stack node',
      { ...primary, clusterCIDR: '10.244.0.0/16' },
      [4, 6],
      0,
      0,
    ],
    [
      'warn about IPv4-only nodePortAddresses in a dual-stack cluster',
      { nodePortAddresses: ['10.0.0.0/8'], clusterCIDR: '10.244.0.0/16,fd00::/48' },
      [4, 6],
      1,
      0,
    ],
    [
      'accept IPv4-only nodePortAddresses if the cluster CIDRs are not dual-stack',
      { nodePortAddresses: ['10.0.0.0/8'] },
      [4, 6],
      0,
      0,
    ],
    ['warn about IPv6-only nodePortAddresses', { nodePortAddresses: ['fd00::/64'] }, [4], 1, 0],
    [
      'warn about an IPv6 metrics address on a single-stack node',
      { ...primary, metricsBindAddress: '[::1]:10249' },
      [4],
      1,
      0,
    ],
    [
      'accept an IPv6 metrics address on a dual-stack node',
      { ...primary, metricsBindAddress: '[::1]:10249' },
      [4, 6],
      0,
      0,
    ],
    [
      'accept the wildcard health address [::] on a single-stack node',
      { ...primary, healthzBindAddress: '[::]:10256' },
      [4],
      0,
      0,
    ],
  ] as const)('%s', (_what, values, families, warnings, fatal) => {
    const found = check(values, families)
    expect([found.warnings.length, found.fatalErrors.length]).toEqual([warnings, fatal])
  })

  it('fail for IPv6-only Pod CIDRs with detectLocalMode NodeCIDR', () => {
    expect(check({ ...primary, detectLocalMode: 'NodeCIDR' }, [4], ['fd00::/64']).fatalErrors).toHaveLength(1)
  })
})
