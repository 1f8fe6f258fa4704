import { describe, expect, it } from 'vitest'
import { cpusFromAffinityMask, cpusFromCgroupQuota } from './granted-cpus.ts'

describe('cpusFromCgroupQuota', () => {
  it.each([
    ['rounds a quota of 1.5 CPUs up to 2', '150000 100000\n', 2],
    ['rounds a quota of 0.2 CPUs up to 1', '20000 100000\n', 1],
    ['caps a quota of 64 CPUs at the 8 present', '6400000 100000\n', 8],
    ['returns undefined for cgroup v2 without a quota', 'max 100000\n', undefined],
    ['returns undefined for cgroup v1 without a quota', '-1 100000', undefined],
    ['returns undefined without a cgroup', '', undefined],
  ] as const)('%s', (_, text, cpus) => {
    expect(cpusFromCgroupQuota(text, 8)).toBe(cpus)
  })
})

it('cpusFromAffinityMask counts 5 CPUs in the list 0-3,7', () => {
  expect(cpusFromAffinityMask('Cpus_allowed:\t8f\nCpus_allowed_list:\t0-3,7\n')).toBe(5)
})
