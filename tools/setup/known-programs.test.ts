import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'

it.runIf(process.env['KUBEWIRE_PACKAGES'] !== undefined)('a test finds only the programs that the set-up knows', () => {
  expect(spawnSync('sed', ['--version']).status).toBe(0)
  expect(spawnSync('apt-get', ['--version']).error).toMatchObject({ code: 'ENOENT' })
})
