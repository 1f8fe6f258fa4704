import { expect, it } from 'vitest'
import { createExplainContext } from '../engine/explain-context.ts'
import { deployment, ingress, service } from '../fixtures/objects.ts'
import { readManifests } from '../input/read-manifests.ts'
import { explain } from './explain.ts'
import { splitIntoEnvironments } from './split-environments.ts'

const inputOf = (objectsByDirectory) =>
  readManifests(
    Object.entries(objectsByDirectory).map(([directory, objects]) => ({
      name: `${directory}/x.yaml`,
      text: objects.map((object) => JSON.stringify(object)).join('\n---\n'),
    })),
  )
const site = (name, port = 80) => [
  deployment(`default/${name}`),
  service(`default/${name}`, { ports: [{ port, targetPort: 8080 }] }),
  ingress(`default/${name}`, [`/ Prefix ${name}`], {}, { host: `${name}.test` }),
]

it('builds an environment once, but only for a caller that edits no object', () => {
  const input = inputOf({ a: site('web'), b: site('web') })
  const first = (options) => splitIntoEnvironments(createExplainContext(input, options), [], 'web.test')[0]
  expect(first({ reusesEnvironments: true })).toBe(first({ reusesEnvironments: true }))
  expect(first({})).not.toBe(first({}))
})

it.each([1, 2, 3])('gives the same diagnoses with reused environments (seed %i)', async (seed) => {
  let state = seed
  const random = (limit) => {
    state = (state * 48_271) % 2_147_483_647
    return state % limit
  }
  const names = ['web', 'api', 'db']
  const someSites = () => names.filter(() => random(3) > 0).flatMap((name) => site(name, 80 + random(2)))
  const input = inputOf({ a: someSites(), b: someSites(), c: someSites(), d: someSites() })
  for (const name of [...names, ...names]) {
    const question = { to: `http://${name}.test/` }
    expect(await explain(input, question, { reusesEnvironments: true })).toEqual(await explain(input, question))
  }
})

it.each([
  ['only one directory has', [service('default/api')], 'is in a/x.yaml, but not in every directory'],
  ['no directory has', [], 'is not in the files'],
])('says where a Service is that %s', async (_, services, text) => {
  const input = inputOf({
    a: [deployment('default/api'), ...services],
    b: [deployment('default/api')],
    client: [deployment('default/web')],
  })
  const { verdict, summary } = await explain(input, { from: 'deploy/default/web', to: 'api:80' })
  expect(verdict).toBe('unknown')
  expect(summary).toContain(`Service default/api ${text}`)
})
