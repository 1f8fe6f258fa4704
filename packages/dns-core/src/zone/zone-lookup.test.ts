import { expect, it } from 'vitest'
import { queryServer, testServer } from '../fixtures/ask-corefile.ts'

const queryRootZone = (record: string, query: string): Promise<string> => {
  const files = { '/etc/db': `@ 60 SOA ns admin 1 2 3 4 5\n${record}\n` }
  return queryServer(testServer('.:53 {\n file db\n}', { files }), query)
}

// The results are those of CoreDNS 1.15.
it.each([
  ['. 60 DNAME example.', 'a.b. 60 CNAME a.b.example.'],
  ['b. 60 DNAME example.', 'a.b. 60 CNAME a.example.'],
  ['b. 60 DNAME .', 'a.b. 60 CNAME a.'],
])('synthesizes from %j the record %j', async (dname, cname) => {
  expect((await queryRootZone(dname, 'a.b. CNAME')).split(' | ')).toContain(cname)
})

it('answers SERVFAIL to an A query that a DNAME at the root redirects endlessly', async () => {
  expect(await queryRootZone('. 60 DNAME example.', 'a. A')).toMatch(/^SERVFAIL/)
})
