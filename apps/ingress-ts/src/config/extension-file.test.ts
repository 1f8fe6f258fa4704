import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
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

  it('rejects a module that has not finished loading at the deadline', async () => {
    const file = fileWith('hangs.mjs', 'await new Promise(() => {})\nexport default () => ({})')
    await expect(loadExtension(file, 1, 1)).rejects.toThrow('did not finish loading')
  })

  it.each([
    { name: 'does not parse', text: 'export default {' },
    { name: 'throws while it is loaded', text: 'throw new Error("no")' },
    { name: 'exports nothing', text: 'export const a = 1' },
  ])('rejects a module that $name', async ({ name, text }) => {
    await expect(loadExtension(fileWith(`${name.replaceAll(' ', '-')}.mjs`, text), 1)).rejects.toThrow()
  })
})
