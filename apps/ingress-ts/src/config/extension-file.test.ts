import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { snapshotOf } from '@kubewire/kube-model'
import { createStateRenderer, type NamedExtension } from '@kubewire/nginx-gen/quarantine'
import { afterAll, describe, expect, it } from 'vitest'
import { loadExtension } from './extension-file.ts'

const dir = mkdtempSync(join(tmpdir(), 'extension-'))
afterAll(() => rmSync(dir, { recursive: true, force: true }))

function fileWith(name: string, text: string): string {
  const file = join(dir, name)
  writeFileSync(file, text)
  return file
}

describe('loadExtension', () => {
  it('loads the new content of a changed file despite the module cache of Node', async () => {
    const file = fileWith('one.mjs', 'export default () => ({ transform: (tree) => tree })')
    expect((await loadExtension(file, 1)).families).toBeUndefined()
    fileWith('one.mjs', 'export default () => ({ families: [] })')
    expect(await loadExtension(file, 2)).toEqual({ families: [], file })
  })

  it.each([
    { name: 'does not parse', text: 'export default {' },
    { name: 'throws while it is loaded', text: 'throw new Error("no")' },
    { name: 'exports nothing', text: 'export const a = 1' },
  ])('rejects a module that $name', async ({ name, text }) => {
    await expect(loadExtension(fileWith(`${name.replaceAll(' ', '-')}.mjs`, text), 1)).rejects.toThrow()
  })
})

describe('an extension that nginx rejects', () => {
  const renderer = () =>
    createStateRenderer({
      options: {},
      paths: {},
      routes: 'static',
      filesDir: '/files',
      fallbackCertificate: 'PEM',
      resolve: () => [],
    })
  const marked = (mark: string): NamedExtension => ({
    file: `${mark}.mjs`,
    transform: (tree) => [{ kind: 'comment', text: mark }, ...tree],
  })

  it('is replaced by the last one that nginx accepted', () => {
    const one = renderer()
    const serve = () => 'serve' as const
    one.extend(marked('good'))
    one.accept(one.render(snapshotOf([]), serve))
    one.extend(marked('bad'))
    expect(one.render(snapshotOf([]), serve).text).toMatch(/^# bad/)
    expect(one.giveUpExtension()?.file).toBe('bad.mjs')
    expect(one.render(snapshotOf([]), serve).text).toMatch(/^# good/)
    expect(one.giveUpExtension()).toBeUndefined()
  })
})
