import { existsSync, lstatSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { withTempRepository } from './fixtures/repository.ts'
import { copyInto, createWorkspace } from './workspace.ts'

it('files of one name stay apart, only their owner reads them, and closing removes them', () => {
  const workspace = createWorkspace()
  const paths = ['a', 'b'].map((text) => workspace.writeTempFile('values.yaml', text))
  const found = paths.map((path) => [readFileSync(path, 'utf8'), statSync(path).mode & 0o777])
  workspace.close()
  expect(found).toEqual([
    ['a', 0o600],
    ['b', 0o600],
  ])
  expect(paths.map((path) => existsSync(dirname(dirname(path))))).toEqual([false, false])
})

it('knows which programs are installed', () => {
  const workspace = createWorkspace()
  expect(['sh', 'no-such-program'].map(workspace.isInstalled)).toEqual([true, false])
  workspace.close()
})

it('a copy has files in place of links, and lacks .git, node_modules and broken links', () => {
  const files = { 'a/b': 'b', link: { linkTo: 'a/b' }, broken: { linkTo: 'absent' }, 'node_modules/c': '' }
  withTempRepository(files, (root) => {
    const target = join(root, '../copy')
    const copy = copyInto(target, root)
    expect([copy, readdirSync(copy, { recursive: true }).sort()]).toEqual([target + root, ['a', 'a/b', 'link']])
    expect(lstatSync(join(copy, 'link')).isFile()).toBe(true)
  })
})

it('copying again keeps what was changed in the copy', () => {
  withTempRepository({ a: 'written' }, (root) => {
    const copy = () => copyInto(join(root, '../copy'), join(root, 'a'))
    writeFileSync(copy(), 'changed')
    expect(readFileSync(copy(), 'utf8')).toBe('changed')
  })
})
