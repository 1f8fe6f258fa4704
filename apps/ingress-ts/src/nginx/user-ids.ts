// Looks up the UID and GID of the user that nginx's workers run as. /etc/passwd is read first, which avoids spawning a
// process at startup. The fallback is the `id` command, which also finds users from sources such as LDAP.
// Source: passwd(5).

import { readFileSync } from 'node:fs'
import { runCommand } from '@kubewire/daemon-kit'

/** The IDs of a user and of its primary group. */
export interface UserIds {
  readonly uid: number
  readonly gid: number
}

/** Returns the IDs of a user, or `undefined` if the name is unknown. */
export async function lookUpUserIds(user: string): Promise<UserIds | undefined> {
  return parsePasswd(readPasswd(), user) ?? (await runIdCommand(user))
}

/** Finds the IDs of a user in the text of /etc/passwd. */
export function parsePasswd(text: string, user: string): UserIds | undefined {
  for (const line of text.split('\n')) {
    const [name, , uid = '', gid = ''] = line.split(':')
    if (name === user && /^\d+$/.test(uid) && /^\d+$/.test(gid)) return { uid: Number(uid), gid: Number(gid) }
  }
  return undefined
}

async function runIdCommand(user: string): Promise<UserIds | undefined> {
  const { exitCode, stdout } = await runCommand('id', [user])
  const [, uid, gid] = /^uid=(\d+)\S* gid=(\d+)/.exec(stdout) ?? []
  return exitCode !== 0 || uid === undefined || gid === undefined ? undefined : { uid: Number(uid), gid: Number(gid) }
}

function readPasswd(): string {
  try {
    return readFileSync('/etc/passwd', 'utf8')
  } catch {
    return '' // The caller falls back to `id`.
  }
}
