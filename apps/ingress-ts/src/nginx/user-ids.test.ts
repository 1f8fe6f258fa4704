import { describe, expect, it } from 'vitest'
import { parsePasswd } from './user-ids.ts'

const passwd = `root:x:0:0:root:/root:/bin/bash
# nobody:x:1:1::/:
www-data:x:33:34:www-data:/var/www:/usr/sbin/nologin
+broken
half:x::
`

describe('parsePasswd', () => {
  it.each<[string, { uid: number; gid: number } | undefined, string]>([
    ['root', { uid: 0, gid: 0 }, 'ID 0 is valid'],
    ['www-data', { uid: 33, gid: 34 }, 'the UID and GID may differ'],
    ['www', undefined, 'a prefix of a name does not match'],
    ['half', undefined, 'a line without IDs is ignored'],
    ['', undefined, 'an empty name matches no line'],
  ])('%s: %o, %s', (user, ids) => {
    expect(parsePasswd(passwd, user)).toEqual(ids)
  })
})
