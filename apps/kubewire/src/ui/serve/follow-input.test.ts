import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { followInput } from './follow-input.ts'
import { readPipes, withPipesAsFiles } from './kept-pipes.ts'

const service = (name) => `{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {ports: [{port: 80}]}}`

it('keeps the text of a pipe when another file changes', async () => {
  const root = mkdtempSync(join(tmpdir(), 'kubewire-pipe-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const [pipe, file] = [join(root, 'pipe'), join(root, 'a.yaml')]
  execFileSync('mkfifo', [pipe])
  writeFileSync(file, service('old'))
  const unset = { env: '', corefile: '', context: '', kubeconfig: '', namespace: '', selector: '' }
  const [source] = await Promise.all([
    followInput({ ...unset, filename: [pipe, file] }, new Set(), {}),
    writeFile(pipe, service('piped')),
  ])
  onTestFinished(() => source.close())
  writeFileSync(file, service('new'))
  const names = () => source.current().document.objects.map(({ metadata }) => metadata.name)
  await vi.waitFor(() => expect(names()).toEqual(['piped', 'new']), 10_000)
  expect(source.current().document.failure).toBeUndefined()
})

it('keeps standard input as a pipe, but no regular file', async () => {
  const texts = await readPipes(['-', process.execPath], { readStdin: async () => 'port: 80' })
  expect([...texts]).toEqual([['-', 'port: 80']])
})

it('gives Helm the text of a pipe as a file, and removes it afterwards', async () => {
  const copy = await withPipesAsFiles(['a.yaml', 'pipe'], new Map([['pipe', 'port: 80']]), async ([plain, piped]) => {
    expect([plain, readFileSync(piped, 'utf8')]).toEqual(['a.yaml', 'port: 80'])
    return piped
  })
  expect(existsSync(copy)).toBe(false)
})

it('removes the copy of a pipe before a signal takes effect', async () => {
  const kill = vi.spyOn(process, 'kill').mockReturnValue(true)
  onTestFinished(() => kill.mockRestore())
  await withPipesAsFiles(['pipe'], new Map([['pipe', 'password: a']]), async ([piped]) => {
    process.listeners('SIGHUP').at(-1)('SIGHUP')
    await vi.waitFor(() => expect(kill).toHaveBeenCalledWith(process.pid, 'SIGHUP'), 10_000)
    expect(existsSync(piped)).toBe(false)
  })
})
