// Sends a few cases of rejected-updates.test.ts through the daemon and nginx, which must respond as simulated.

import type { KubeObject } from '@kubewire/kube-model'
import { namespace } from '@kubewire/kube-model/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { whyNoIngress } from '../harness/guards.ts'
import { configMap } from './lab/objects.ts'
import { generateCase, requests, teamObjects, teams } from './lab/rejected-updates/cases.ts'
import { findViolations, simulateCase } from './lab/rejected-updates/properties.ts'
import { startWorld, type World } from './world.ts'

const backends = `
const teams = ${JSON.stringify(teams)}
for (const [at, team] of teams.entries())
  require('node:http').createServer((_, response) => response.end('team ' + team)).listen(8080, '10.20.4.' + (at + 1))
`

/** Prints each response as `simulateResponses` would. */
const client = `
const teams = ${JSON.stringify(teams)}
const answers = { 200: 'healthy', 301: 'redirect', 302: 'redirect', 308: 'redirect', 404: 'not found' }
const send = ({ scheme, host, path, headers }) => new Promise((resolve) => {
  const options = { host: '127.0.0.1', servername: host, path, headers: { ...headers, host }, rejectUnauthorized: false, agent: false }
  require('node:' + scheme).get(options, async (response) => {
    const name = response.socket.getPeerCertificate?.().subject.CN
    const team = /^team (\\w+)/.exec((await response.toArray()).join(''))?.[1]
    resolve({ answer: team ?? answers[response.statusCode] ?? 'refused', certificate: teams.find((one) => one === name) })
  }).on('error', ({ code }) => resolve({ answer: code }))
})
process.stdin.toArray().then(async (parts) => {
  const responses = []
  for (const request of JSON.parse(parts.join(''))) responses.push(await send(request))
  console.log(JSON.stringify(responses))
})
`

const { KUBEWIRE_SEED: first, KUBEWIRE_SEEDS: count = 4 } = process.env
const seeds =
  first === undefined ? [5, 9, 28, 50, 7130039] : Array.from({ length: Number(count) }, (_, at) => Number(first) + at)

describe.skipIf(whyNoIngress() !== undefined)('a rejected update', () => {
  let world: World
  let fixed: readonly KubeObject[]

  beforeAll(async () => {
    fixed = await teamObjects()
    world = await startWorld({
      label: 'rejected',
      flags: ['--configmap=shop/settings', '--sync-rate-limit=10'],
      objects: [...[...teams, 'ingress'].map((name) => namespace(name)), configMap('shop', 'settings', {}), ...fixed],
    })
    await world.netns.addAddresses(teams.map((_, at) => `10.20.4.${at + 1}`))
    world.netns.start({ program: process.execPath, args: ['-e', backends] })
  })
  afterAll(() => world?.close())

  const describeAll = (responses) =>
    responses.map(({ answer, certificate }, at) => `${JSON.stringify(requests[at])}: ${answer} ${certificate}`)
  const respond = async () =>
    JSON.parse(await world.netns.mustRun(process.execPath, ['-e', client], { input: JSON.stringify(requests) }))
  const expectResponses = (simulated) =>
    expect.poll(async () => describeAll(await respond()), { timeout: 60_000 }).toEqual(describeAll(simulated))

  it.each(seeds)('of seed %i gets the simulated responses from nginx', async (seed) => {
    const generated = generateCase(seed)
    const simulated = await simulateCase(generated, fixed)
    expect(findViolations(generated, fixed, simulated)).toEqual([])
    const apply = async (objects) => {
      for (const object of objects) await world.put(object)
    }
    try {
      await apply(generated.before)
      await expectResponses(simulated.before)
      // Only the end of the output is kept, so a position in it would move.
      const lastLines = world.daemon.output().slice(-300)
      await apply(generated.spoiled)
      const outcome = { wanted: '', 'last-good': 'its last good version is served' }[simulated.version]
      const isReported = () => new RegExp(outcome ?? 'access rules').test(world.daemon.output().split(lastLines).at(-1))
      await world.daemon.waitUntil(isReported, 60_000)
      await expectResponses(simulated.meanwhile)
      await apply(generated.after)
      await expectResponses(simulated.after)
    } finally {
      for (const object of generated.before) if (object.kind === 'Ingress') await world.api('DELETE', object)
    }
  })
})
