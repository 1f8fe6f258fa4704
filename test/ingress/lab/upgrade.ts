// Replaces the lab's controller with a released one, kills that, and lets the current one take over its nginx.

import assert from 'node:assert/strict'
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { settle } from './isolation.ts'
import { ask, get, type Lab, until } from './lab.ts'

export async function upgrade(lab: Lab, { file, hasGateways }) {
  await lab.controller.stop()
  for (const name of readdirSync(lab.runDir)) rmSync(join(lab.runDir, name), { recursive: true })
  const released = lab.start(file, (flag) => hasGateways || !/^--[\w-]*gateway/.test(flag))
  const hosts = ['shop.victim.test', ...(hasGateways ? ['menu.victim.test'] : [])]
  for (const host of hosts) await until(() => get(host), '200 victim', 90_000)
  process.kill(released.pid, 'SIGKILL')
  const answers = new Set()
  let isOver = false
  const asking = hosts.map(async (host) => {
    while (!isOver) answers.add(await get(host))
  })
  lab.controller = lab.start()
  await settle(lab).finally(() => {
    isOver = true
  })
  await Promise.all(asking)
  assert.deepEqual([...answers], ['200 victim'])
  assert.equal(await get('menu.victim.test'), '200 victim')
  assert.match(await ask({ socketPath: lab.socketPath, method: 'POST', path: '/drain' }, '{}'), /^403/)
}
