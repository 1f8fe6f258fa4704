import { expect, test } from 'vitest'
import { ingress } from '../../fixtures/objects.ts'
import { lint } from '../lint.ts'

const defaultBackend = { service: { name: 'rest', port: { number: 80 } } }
const older = ingress('older', ['/old Prefix tea'])
const since = (year, one) => ({ ...one, metadata: { ...one.metadata, creationTimestamp: `${year}-01-01T00:00:00Z` } })

test.each([
  ['its own host', ['/a Prefix tea'], 'own.test', ['only unmatched paths of own.test']],
  ['a host whose every path has a rule', ['/ Prefix tea'], 'own.test', ['no requests']],
  ['the host of an older Ingress', ['/a Prefix tea'], 'shop.test', ['no requests']],
])('a default backend beside a rule for %s', (_, paths, host, texts) => {
  const objects = [since(2000, older), since(2001, ingress('front', paths, {}, { host, defaultBackend }))]
  expect(lint(objects, { only: ['default-backend-of-hosts'] }).findings.map(({ message }) => message)).toEqual(
    texts.map((text) => expect.stringContaining(text)),
  )
})
