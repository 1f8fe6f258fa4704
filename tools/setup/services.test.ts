import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { withoutNewServices } from './services.mjs'

const wants = 'etc/systemd/system/multi-user.target.wants'
const modules = 'etc/nginx/modules-enabled'

function machine(...files) {
  const root = mkdtempSync(join(tmpdir(), 'services-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const add = (...paths) => {
    for (const path of paths) {
      mkdirSync(dirname(join(root, path)), { recursive: true })
      writeFileSync(join(root, path), '#!/bin/sh\nexit 0\n', { mode: 0o755 })
    }
  }
  add('usr/sbin/init', ...files)
  return { root, add, list: (path) => readdirSync(join(root, path)), policy: join(root, 'usr/sbin/policy-rc.d') }
}

it('disables the services of new packages, and no other', () => {
  const { root, add, list } = machine(`${wants}/ssh.service`, 'etc/rc2.d/S01ssh')
  const install = () => add(`${wants}/nginx.service`, 'etc/rc2.d/S01nginx', `${modules}/50-lua.conf`)
  expect(withoutNewServices(install, root)).toEqual(['nginx'])
  expect(list(wants)).toEqual(['ssh.service'])
  expect(list('etc/rc2.d')).toEqual(['K01nginx', 'S01ssh'])
})

it('adds no module to an nginx that was there before', () => {
  const { root, add, list } = machine(`${modules}/50-mail.conf`)
  withoutNewServices(() => add(`${modules}/50-lua.conf`), root)
  expect(list(modules)).toEqual(['50-mail.conf'])
})

it('forbids starts although the machine allows them, and restores its policy', () => {
  const { root, policy } = machine('usr/sbin/policy-rc.d')
  const answers = []
  withoutNewServices(() => answers.push(spawnSync(policy).status), root)
  expect([...answers, spawnSync(policy).status]).toEqual([101, 0])
})

it('cleans up after an installation that fails halfway', () => {
  const { root, add, list, policy } = machine()
  const install = () => {
    add(`${wants}/knot.service`)
    throw new Error('no space left')
  }
  expect(() => withoutNewServices(install, root)).toThrow('no space left')
  expect(list(wants)).toEqual([])
  expect(existsSync(policy)).toBe(false)
})
