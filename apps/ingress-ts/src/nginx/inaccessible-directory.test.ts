import { describe, expect, it } from 'vitest'
import { type DirectoryMode, findInaccessibleDirectory } from './inaccessible-directory.ts'

const root = { uid: 0, gid: 0 }
const folders: { readonly [path: string]: DirectoryMode } = {
  '/': { ...root, mode: 0o755 },
  '/run': { ...root, mode: 0o755 },
  '/run/ours': { uid: 0, gid: 33, mode: 0o750 },
  '/tmp': { ...root, mode: 0o1777 },
  '/tmp/x': { ...root, mode: 0o700 },
  '/tmp/x/run': { ...root, mode: 0o755 },
}

describe('the search for an inaccessible directory', () => {
  it.each([
    ['finds none in a world-executable path', '/run', { uid: 33, gid: 33 }, undefined],
    ['finds none if the group of the user has access', '/run/ours', { uid: 33, gid: 33 }, undefined],
    ['finds a 0750 directory of another group', '/run/ours', { uid: 34, gid: 34 }, '/run/ours'],
    ['finds an inaccessible parent directory', '/tmp/x/run', { uid: 33, gid: 33 }, '/tmp/x'],
  ] as const)('%s', (_, path, user, closed) => {
    expect(findInaccessibleDirectory(path, user, (one) => folders[one] as DirectoryMode)).toBe(closed)
  })
})
