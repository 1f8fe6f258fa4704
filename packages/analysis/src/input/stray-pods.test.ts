import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { explain } from '../index.ts'
import { podIndex } from './pod-index.ts'
import { splitSelectedPodsByPort } from './stray-pods.ts'

const object = (kind, name, spec) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, labels: { app: name.split('-')[0] } },
  spec,
})
const pod = (name, container) => object('Pod', name, { containers: [{ name: 'main', ...container }] })

it.each([
  [{ image: 'web:1' }, 'reaches'],
  [{ image: 'web:2' }, 'reaches'],
  [{ image: 'web:1', command: ['worker'] }, 'unknown'],
  [{ image: 'redis:1' }, 'unknown'],
])('a second Pod with %j and no ports: %s', async (container, verdict) => {
  const objects = [
    object('Service', 'web', { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 3000 }] }),
    pod('web-stable', { image: 'web:1', ports: [{ containerPort: 3000 }] }),
    pod('web-canary', container),
    pod('client', { image: 'client' }),
  ]
  const diagnosis = await explain(
    objects,
    { from: 'pod/default/client', to: 'svc/default/web:80' },
    { isComplete: true },
  )
  expect(diagnosis.verdict).toBe(verdict)
  expect(JSON.stringify(diagnosis).includes('assumed to listen')).toBe(verdict === 'reaches')
})

it('splits the Pods for each Service and port as it does for the first', async () => {
  const names = ['web', 'api']
  const pods = fc.array(fc.tuple(fc.constantFrom(...names), fc.constantFrom(80, 81)), { maxLength: 5 })
  await fc.assert(
    fc.property(pods, (specs) => {
      const objects = specs.map(([app, containerPort], i) => pod(`${app}-${i}`, { ports: [{ containerPort }] }))
      const shared = podIndex(objects)
      for (const service of names.map((app) => object('Service', app, { selector: { app } })))
        for (const port of [80, 81, 80])
          expect(splitSelectedPodsByPort(shared, service, port)).toEqual(
            splitSelectedPodsByPort(podIndex([...objects]), service, port),
          )
    }),
  )
})
