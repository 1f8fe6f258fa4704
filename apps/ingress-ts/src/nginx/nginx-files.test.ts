import { chmodSync, chownSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { StartError } from '../start-error.ts'
import { createNginxFiles } from './nginx-files.ts'
import { lookUpUserIds } from './user-ids.ts'

it('names --run-directory in the error if it cannot be created, and creates control/ with mode 0700', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kubewire-files-'))
  try {
    writeFileSync(join(dir, 'file'), '')
    const blocked = createNginxFiles(join(dir, 'file/run'), 'nobody-of-that-name')
    await expect(blocked).rejects.toThrow(StartError)
    await expect(blocked).rejects.toThrow('--run-directory')
    const { runDir } = await createNginxFiles(join(dir, 'run'), 'nobody-of-that-name')
    expect(statSync(join(runDir, 'control')).mode & 0o777).toBe(0o700)
  } finally {
    rmSync(dir, { recursive: true })
  }
})

function runDirectory() {
  const dir = mkdtempSync(join(tmpdir(), 'kubewire-files-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  return dir
}

const passwords = { name: 'passwd', content: 'a:b', isSecret: true }

it('restricts the modes of the configuration, passwords and token, also in existing world-writable directories', async () => {
  const dir = runDirectory()
  for (const name of ['control', 'files', 'temp', 'stream']) mkdirSync(join(dir, name), { mode: 0o777 })
  const files = await createNginxFiles(dir, 'nobody')
  await files.writeFiles([passwords, { name: 'ca', content: 'PEM', isSecret: false }])
  await Promise.all([files.writeConfig(''), files.writeCandidate('')])
  const modes = {
    ...{ '.': 0o755, control: 0o700, files: 0o750, temp: 0o700, stream: 0o750, 'control/token': 0o600 },
    ...{ 'files/passwd': 0o640, 'files/ca': 0o644, 'nginx.conf': 0o600, 'nginx.conf.candidate': 0o600 },
    ...{ logs: 0o755, html: 0o755 },
  }
  const statOf = (name) => statSync(join(dir, name))
  expect(Object.fromEntries(Object.keys(modes).map((name) => [name, statOf(name).mode & 0o777]))).toEqual(modes)
  const worker = userInfo().uid === 0 ? await lookUpUserIds('nobody') : userInfo()
  expect(statOf('temp').uid).toBe(worker.uid)
  for (const name of ['files', 'files/passwd', 'stream'])
    expect(statOf(name)).toMatchObject({ uid: userInfo().uid, gid: worker.gid })
})

it('a second controller reuses the token, removes leftover reload files, and replaces a corrupt token', async () => {
  const dir = runDirectory()
  const first = await createNginxFiles(dir, 'nobody')
  for (const file of [first.controlSocket, join(first.streamDir, 'a.sock')]) writeFileSync(file, '')
  first.removeSockets()
  for (const file of [first.sharedDictSeedFile, first.routesFile]) writeFileSync(file, 'old')
  expect((await createNginxFiles(dir, 'nobody')).controlToken).toBe(first.controlToken)
  expect([readdirSync(join(dir, 'control')), readdirSync(first.streamDir)]).toEqual([['token'], []])
  for (const damaged of ['', 'a', `${first.controlToken}!`, `!${first.controlToken}`]) {
    writeFileSync(join(dir, 'control/token'), damaged)
    expect((await createNginxFiles(dir, 'nobody')).controlToken).toMatch(/^[0-9a-f]{64}$/)
  }
})

it('removeFilesExcept deletes the files that are not listed', async () => {
  const files = await createNginxFiles(runDirectory(), 'nobody')
  await files.writeFiles([passwords, { ...passwords, name: 'old' }])
  files.removeFilesExcept(new Set(['passwd']))
  expect(readdirSync(files.filesDir)).toEqual(['passwd'])
})

it('buffers bodies in the run directory if the preferred directory is unusable', async () => {
  const [dir, wanted] = [runDirectory(), join(runDirectory(), 'nginx/bodies')]
  expect((await createNginxFiles(dir, 'nobody', wanted)).tempDir).toBe(wanted)
  if (userInfo().uid === 0) chownSync(wanted, 1, 1)
  else chmodSync(wanted, 0o500)
  for (const unusable of [wanted, '/dev/null/bodies'])
    expect((await createNginxFiles(dir, 'nobody', unusable)).tempDir).toBe(join(dir, 'temp'))
})
