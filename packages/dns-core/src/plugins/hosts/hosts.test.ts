import { describe, expect, it } from 'vitest'
import { queryServer, testServer } from '../../fixtures/ask-corefile.ts'

const corefile = `. {
  hosts hostsfile {
    192.0.2.1 a.star.example
    192.0.2.1 a.star.example
    192.0.2.2 *.star.example
    2001:db8::3 six.star.example
    fallthrough
  }
}`
const file = '192.0.2.9 *.star.example b.example # c.example\n192.0.2.8 a.star.example\n'
const server = testServer(corefile, { files: { '/etc/hostsfile': file } })

describe('hosts', () => {
  it.each([
    [
      'answers a duplicate line twice, after the entry of the file',
      'a.star.example. A',
      /192\.0\.2\.8.*192\.0\.2\.1.*192\.0\.2\.1/s,
    ],
    [
      'answers with the wildcards of both the file and the Corefile',
      'x.star.example. A',
      /192\.0\.2\.9.*192\.0\.2\.2/s,
    ],
    ['uses a wildcard for an IP family that the name has no entry in', 'six.star.example. A', /192\.0\.2\.9/],
    ['does not match a wildcard to two labels', 'y.x.star.example. A', /SERVFAIL/],
    ['answers PTR for the address of a name', '8.2.0.192.in-addr.arpa. PTR', /a\.star\.example/],
    ['does not answer PTR for the address of a wildcard', '2.2.0.192.in-addr.arpa. PTR', /^SERVFAIL/],
    ['ignores names after a #', 'c.example. A', /SERVFAIL/],
  ])('%s', async (_, question, wanted) => {
    expect(await queryServer(server, question)).toMatch(wanted)
  })
})
