import { expect, it } from 'vitest'
import { app, ingress, manifestText, peer, policy } from '../fixtures/objects.ts'
import { readManifests } from '../input/read-manifests.ts'
import { listRedefinitions } from './other-definitions.ts'

it.each([1, 2, 3, 4, 5])('lists the same redefinitions for a reused input as for a fresh one (seed %i)', (seed) => {
  let state = seed
  const random = (limit) => {
    state = (state * 48_271) % 2_147_483_647
    return state % limit
  }
  const names = ['web', 'api', 'db']
  const hosts = ['a.test', 'b.test', 'c.test']
  const site = (name) => [
    ...app(`shop/${name}`),
    ingress(`shop/${name}`, [`/ Prefix ${name}`], {}, { host: hosts[random(3)] }),
    policy(`shop/${name}`, name, { ingress: [{ from: [peer(names[random(3)])] }] }),
  ]
  const someFiles = () =>
    ['one', 'two', 'three', 'four'].map((directory) => ({
      name: `${directory}/all.yaml`,
      text: manifestText(names.filter(() => random(4) > 0).flatMap(site)),
      ...(random(2) > 0 && { cluster: `cluster-${random(2)}` }),
    }))
  const contentOf = (input, host) =>
    listRedefinitions(input, host).map(({ input: { objects }, chosen }) => ({ objects, chosen }))
  const repositories = [someFiles(), someFiles()].map((files) => ({ files, reused: readManifests(files) }))
  const results = Array.from({ length: 16 }, () => {
    const [{ files, reused }, host] = [repositories[random(2)], hosts[random(4)] ?? '']
    const expected = contentOf(readManifests(files), host)
    expect(contentOf(reused, host)).toEqual(expected)
    expect(listRedefinitions(reused, host)).toBe(listRedefinitions(reused, host))
    return JSON.stringify(expected)
  })
  expect(new Set(results).size).toBeGreaterThan(repositories.length)
})
