// Checks whether a user can traverse the directories of a path. The controller uses it to detect that nginx's workers
// cannot reach the files that it writes for them. Only the mode bits and one group are considered, not ACLs,
// supplementary groups or the privileges of root. Source: path_resolution(7).

import { constants } from 'node:fs'
import { dirname } from 'node:path'

/** The owner and mode of a directory, as `stat` returns them. */
export interface DirectoryMode {
  readonly uid: number
  readonly gid: number
  readonly mode: number
}

/**
 * Returns the first directory from the root down to `path` on which `user` lacks execute permission, or `undefined` if
 * there is none.
 */
export function findInaccessibleDirectory(
  path: string,
  user: Pick<DirectoryMode, 'uid' | 'gid'>,
  stat: (path: string) => DirectoryMode,
): string | undefined {
  const parent = dirname(path)
  const above = parent === path ? undefined : findInaccessibleDirectory(parent, user, stat)
  if (above !== undefined) return above
  return mayEnter(user, stat(path)) ? undefined : path
}

/** Tests the execute bit of the owner, the group or others, whichever applies to `user`. */
function mayEnter(user: Pick<DirectoryMode, 'uid' | 'gid'>, { uid, gid, mode }: DirectoryMode): boolean {
  if (uid === user.uid) return (mode & constants.S_IXUSR) !== 0
  if (gid === user.gid) return (mode & constants.S_IXGRP) !== 0
  return (mode & constants.S_IXOTH) !== 0
}
