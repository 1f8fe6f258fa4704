import { expect, it } from 'vitest'
import { checkIptablesVersion, checkNftablesVersions } from './supported-versions.ts'

it.each([
  ['1.6.2', 'legacy', false],
  ['1.8.9', 'legacy', false],
  ['1.8.8', 'nft', false],
  ['1.8.9', 'nft', true],
  ['1.8.11', 'nft', true],
])('keeps iptables-restore %s (%s) running: %s', (version, variant, reusesRestoreProcess) => {
  expect(checkIptablesVersion({ version, variant })).toEqual({ reusesRestoreProcess })
})

it('rejects iptables 1.6.1, whose iptables-restore cannot wait for the lock', () => {
  expect(() => checkIptablesVersion({ version: '1.6.1' })).toThrow('too old')
})

it.each([
  [{}, true],
  [{ kernelVersion: '6.1.0-18-amd64' }, false],
  [{ kernelVersion: '5.13.0' }, false],
  [{ kernelVersion: '5.4.0' }, /5.13 or later/],
  [{ kernelVersion: '5.4.0', skipsKernelCheck: true }, false],
  [{ nftVersion: '1.0.0' }, /1.0.1 or later/],
  [{ nftVersion: '1.0.5', layout: 'flat' }, /1.0.6 or later/],
  [{ nftVersion: '1.0.6', layout: 'flat' }, true],
])('checkNftablesVersions with %j gives this canDeleteChainsImmediately or error: %s', (facts, expected) => {
  const decide = () =>
    checkNftablesVersions({ nftVersion: '1.0.1', kernelVersion: '6.2.0', ...facts }).canDeleteChainsImmediately
  if (expected instanceof RegExp) expect(decide).toThrow(expected)
  else expect(decide()).toBe(expected)
})
