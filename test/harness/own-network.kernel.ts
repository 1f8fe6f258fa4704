import { readlinkSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { expect, it } from 'vitest'

it.runIf(process.platform === 'linux')('runs in its own network namespace exactly when its stage says so', () => {
  const { ownNetwork = false } = JSON.parse(process.env['KUBEWIRE_STAGE'] ?? '{}')
  const namespaceOf = (pid) => readlinkSync(`/proc/${pid}/ns/net`)
  expect(namespaceOf(process.pid) !== namespaceOf(process.ppid)).toBe(ownNetwork)
  if (ownNetwork) expect(Object.keys(networkInterfaces())).toEqual(['lo'])
})
