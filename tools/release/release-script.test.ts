// What the release script does before it reaches a registry. `npm run e2e` rehearses the rest.

import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

/** Runs it with stand-ins for its programs. They note their arguments, and skopeo is denied access. */
function release(...args) {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-release-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const log = join(directory, 'calls')
  for (const [name, end] of Object.entries({ docker: '', helm: '', skopeo: 'echo denied >&2; exit 1' }))
    writeFileSync(join(directory, name), `#!/bin/sh\necho ${name} "$@" >> ${log}\n${end}\n`, { mode: 0o755 })
  const env = { PATH: directory, INIT_CWD: directory }
  const { status, stderr } = spawnSync(process.execPath, ['tools/release.mjs', ...args], { env, encoding: 'utf8' })
  return { status, stderr, calls: existsSync(log) ? readFileSync(log, 'utf8') : '' }
}

it('builds each image without cached layers or base images', () => {
  const { status, calls } = release('--build-to', 'out', '--arch', 'arm64')
  expect(status).toBe(0)
  expect(calls.match(/^docker build --pull --no-cache --platform linux\/arm64 /gm)).toHaveLength(3)
  expect(calls.match(/^docker save --output \S+\/out\/[\w-]+-arm64\.tar /gm)).toHaveLength(3)
})

it('builds and pushes nothing if it cannot tell what the registry has', () => {
  const { status, stderr, calls } = release('registry.test/team')
  expect([status, stderr]).toEqual([1, expect.stringContaining('denied')])
  expect(calls).not.toMatch(/docker build|copy|push/)
})

it('rejects a registry with a scheme', () => {
  expect(release('https://registry.test')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('without a scheme'),
    calls: '',
  })
})
