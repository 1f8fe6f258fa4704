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
