import { expect, test } from 'vitest'
import { ingress, service } from '../../fixtures/objects.ts'
import { lint } from '../lint.ts'

const ports = [
  { name: 'http', port: 80 },
  { name: 'https', port: 443, targetPort: 8443 },
]
const services = [
  service('tea', { ports }),
  service('next', { ports }),
  service('plain', { ports: [{ port: 443, targetPort: 80 }] }),
]
const tls = { 'backend-protocol': 'HTTPS' }
const canary = ingress('next', ['/ Prefix next 443'], { canary: 'true' })

test.each([
  ['the port by its name', [ingress('front', ['/ Prefix tea https'])], ['front']],
  ['the port by its targetPort', [ingress('front', ['/ Prefix tea 8443'])], ['front']],
  ['another port', [ingress('front', ['/ Prefix tea'])], []],
  ['a port that leads to 80', [ingress('front', ['/ Prefix plain 443'])], []],
  ['backend-protocol', [ingress('front', ['/ Prefix tea 443'], tls)], []],
  ['passthrough', [ingress('front', ['/ Prefix tea 443'], { 'ssl-passthrough': 'true' })], []],
  ['a path that is not served', [ingress('front', ['/ Prefix tea', '/ ImplementationSpecific tea 443'])], []],
  ['a canary of a main Ingress with backend-protocol', [ingress('front', ['/ Prefix tea 443'], tls), canary], []],
  ['a canary of one without', [ingress('front', ['/ Prefix tea']), canary], ['front']],
])('%s', (_, objects, names) => {
  const { findings } = lint([...services, ...objects], { only: ['https-port-as-http'] })
  expect(findings.map(({ object }) => object.name)).toEqual(names)
})
