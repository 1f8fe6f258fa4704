import { expect, it } from 'vitest'
import { explain } from '../../explain/explain.ts'
import { deployment, service } from '../../fixtures/objects.ts'
import { lint } from '../lint.ts'

const probed = (port, probe = 'readinessProbe') => deployment('web', { container: { [probe]: { httpGet: { port } } } })

it.each([
  ['an unknown name', [probed('health')], 1, 'fails'],
  ['a declared name', [probed('http')], 0, 'reaches'],
  ['an undeclared number', [probed(9000)], 0, 'reaches'],
  ['an unknown name for liveness', [probed('health', 'livenessProbe')], 0, 'reaches'],
  [
    'an unknown name beside healthy Pods',
    [probed('health'), deployment('old', { labels: { app: 'web' } })],
    0,
    'reaches',
  ],
])('a probe with %s', async (_, workloads, count, verdict) => {
  const objects = [...workloads, service('web', { type: 'NodePort' })]
  expect(lint(objects, { only: ['probe-port-undeclared'] }).findings).toHaveLength(count)
  expect(await explain(objects, { to: 'svc/default/web:80' })).toMatchObject({ verdict })
})
