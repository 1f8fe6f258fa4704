import { expect, it } from 'vitest'
import { deployment, service } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { createExplainContext } from '../explain-context.ts'
import { findFrontingServices, isHttp } from './web-request.ts'

it.each([
  [false, 'TCP', 8080, true],
  [true, 'TCP', 80, true],
  [true, 'TCP', 443, true],
  [true, 'TCP', 8080, false],
  [true, 'UDP', 443, false],
])('a connection that names no URL (%s) to %s %i is HTTP: %s', (lacksUrl, protocol, port, wanted) => {
  expect(isHttp({ lacksUrl, protocol, port })).toBe(wanted)
})

const own = (name, spec = {}) => service(name, { selector: { app: 'edge' }, ...spec })

it.each([
  ['selects its Pods', [service('a'), own('b')], 'b'],
  ['is a load balancer, if there is one', [own('a'), own('b', { type: 'LoadBalancer' })], 'b'],
  ['has a selector', [own('a', { selector: undefined })], undefined],
  ['selects them by all its labels', [own('a', { selector: { app: 'edge', part: 'ui' } })], undefined],
  ['is in their namespace', [own('far/a')], undefined],
  ['has the port', [own('a', { ports: [{ port: 81 }] })], undefined],
  ['has it for TCP', [own('a', { ports: [{ port: 80, protocol: 'UDP' }] })], undefined],
  ['is not that of its webhook or metrics', [own('edge-admission'), own('edge-metrics')], undefined],
])('the Service in front of a controller %s', (_, services, name) => {
  const context = createExplainContext(toInput([deployment('edge'), deployment('old-edge'), ...services]), {})
  expect(findFrontingServices(context, context.pods.all, 80)[0]?.metadata.name).toBe(name)
})
