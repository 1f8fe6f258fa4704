import { expect, it } from 'vitest'
import { findInHostsFile } from './hosts-file.ts'

const text = `127.0.0.1\tlocalhost
# Entries added by HostAliases.
2001:db8::1\tdns.corp.test
192.0.2.1\tother.test DNS.corp.test. # old.corp.test
192.0.2.1\tdns.corp.test
192.0.2\tdns.corp.test
`

it.each([
  ['dns.corp.test', ['192.0.2.1', '2001:db8::1']],
  ['Other.test.', ['192.0.2.1']],
  ['old.corp.test', []],
  ['corp.test', []],
  ['localhost', []],
])('resolves %s to %j', (host, addresses) => {
  expect(findInHostsFile(text, host)).toEqual(addresses)
})
