// `referee.kernel.ts` compares `explain` with the daemons. On the same clusters, this compares the other tools with `explain`.
// The last two properties vary the shape of the files instead.

import { diff, explain, lint } from '@kubewire/analysis'
import { explainVerdict } from '@kubewire/analysis/internal'
import { assertThat, loadCluster } from '@kubewire/testing'
import { expect, it } from 'vitest'
import { createEngine } from '../../apps/kubewire/src/ui/engine/create-engine.ts'
import { seeded } from '../differential/seeded.ts'
import { seededAttempt, seededCluster, withAges } from './referee-cluster.ts'
import { answersAbout } from './shapes/entry-points.ts'
import { facts, isAssumed, nameResolves, omissionsOf, seededShape } from './shapes/seeded-shape.ts'

const firstSeed = Number(process.env.KUBEWIRE_SEED ?? 1)
const endMs = Date.now() + 1000 * Number(process.env.KUBEWIRE_FUZZ_SECONDS ?? 0)
const clusters = process.env.KUBEWIRE_THOROUGH ? 4 : 1
const seeds = Array.from({ length: clusters }, (_, index) => firstSeed + index)

const load = (objects) => loadCluster(objects, { isComplete: true })
const nameOf = ({ namespace, name }) => `${namespace}/${name}`
const holds = (check) => {
  try {
    check()
    return true
  } catch (error) {
    if (error.code === 'ERR_ASSERTION') return false
    throw error
  }
}

/** Requests for a host, and connections from the client Pod to a Service. */
function questionsFor(random, objects) {
  return Array.from({ length: 60 }, () => seededAttempt(random, objects)).flatMap(
    ({ client, question, headers, path }) => {
      if (client === 'client') return [question]
      return headers.host === undefined || headers['x-canary']
        ? []
        : [{ from: question.from, to: `http://${headers.host}${path}` }]
    },
  )
}

async function answers(cluster, questions) {
  const all = []
  for (const question of questions)
    all.push({ question, ...(await explain(cluster.input, question, cluster.explainOptions)) })
  return all
}

function compareMatchers(cluster, { question: { from, to }, verdict, backends, hops }) {
  const services = new Set(backends.map(({ service }) => nameOf(service)))
  if (from.startsWith('pod/')) {
    const pods = backends.map(({ workload, port }) => `pod/${nameOf(workload)}:${port}`).join(' ')
    for (const name of services) assertThat(cluster).toDeliver(from, `svc/${name}:${new URL(to).port || 80}`, pods)
    return
  }
  // explain follows a redirect.
  const redirect = /^answers (\d+) to (.*)/.exec(hops.find(({ stage }) => stage === 'route')?.what)
  if (redirect !== null) return assertThat(cluster).toServe(to, redirect[1])
  const served = [...cluster.input.snapshot.services]
    .map(({ metadata }) => nameOf(metadata))
    .filter((name) => holds(() => assertThat(cluster).toServe(to, `svc/${name}`)))
  // toServe names a backend even if it has no endpoint.
  expect(served, to).toEqual(verdict === 'reaches' ? [...services].sort() : expect.arrayContaining([...services]))
}

function compareLint(findings, { question, hops }) {
  for (const { cause, what } of hops.filter(({ verdict }) => verdict !== 'reaches')) {
    const rules = findings
      .filter(({ object }) => cause.object && nameOf(object) === nameOf(cause.object))
      .map(({ rule }) => rule)
    if (cause.object?.kind === 'Ingress' && /does not exist|has no port/.test(what))
      expect(rules, `${question.to}: ${what}`).toContain(
        what.startsWith('Secret ') ? 'annotation-refused' : 'ingress-backend-missing',
      )
    if (cause.field === 'spec.selector') expect(rules, `${question.to}: ${what}`).toContain('service-without-endpoints')
  }
}

/** What lint calls refused or unused, explain does not reach. */
function compareFindings(findings, { question, verdict, backends, hops }) {
  if (verdict !== 'reaches') return
  const named = (rule) => findings.filter((one) => one.rule === rule)
  const empty = named('service-without-endpoints').map(({ object }) => nameOf(object))
  for (const { service } of backends) expect(empty, question.to).not.toContain(nameOf(service))
  const { what = '', objects = [] } = hops.find(({ stage }) => stage === 'route') ?? {}
  if (!what.includes('path (default)')) return
  for (const { object, message } of named('default-backend-of-hosts'))
    if (nameOf(object) === nameOf(objects[0])) expect(message, question.to).toContain('serves only')
}

/** The Service that gets a request is served in routes(), and has a way on the map. */
function compareListings(routes, map, { question, backends, hops }) {
  const [by] = hops.findLast(({ stage }) => stage === 'route')?.objects ?? []
  if (by?.kind !== 'Ingress') return 0
  const { hostname } = new URL(question.to)
  const hosts = [hostname, hostname.replace(/^[^.]+/, '*'), '']
  for (const { service } of backends) {
    const lines = routes
      .split(/^(?=\S)/m)
      .filter((section) => section.startsWith(`Ingress ${service.namespace}/`))
      .flatMap((section) => section.split('\n'))
      .filter((line) => line.includes(`→ Service ${service.name}:`) && !line.endsWith('not served'))
    expect(lines.join(), question.to).toSatisfy((text) => hosts.some((host) => text.includes(` ${host || '*'}/`)))
    const { entryPoints } = map.find(({ ref }) => nameOf(ref) === nameOf(service))
    expect(
      entryPoints.filter(({ host, isStream }) => !isStream && hosts.includes(host)),
      question.to,
    ).not.toEqual([])
  }
  return backends.length
}

function mapOf({ objects }) {
  const flags = { 'cluster-cidr': [], 'masquerade-all': false }
  return createEngine({ objects, others: [], problems: [], flags, isCluster: false }).summary.services
}

function compareDiff(before, after, [old, now], changed) {
  const outcome = ({ verdict, backends }) => JSON.stringify([verdict, backends])
  const differing = now.filter((answer, at) => outcome(answer) !== outcome(old[at]))
  if (differing.length === 0) return 0
  const result = diff(before.input, after.input)
  const what = `${changed.kind} ${nameOf(changed.metadata)} changes ${differing[0].question.to}`
  expect(result.changes.length + result.exposed.length + result.cut.length, what).toBeGreaterThan(0)
  if (/Ingress|Route/.test(changed.kind)) expect(after.routes(), what).not.toBe(before.routes())
  return 1
}

it.each(seeds)('the matchers, lint, diff, routes() and the map agree with explain, from seed %i', async (start) => {
  let [changes, listed] = [0, 0]
  // Each test checks one cluster. With KUBEWIRE_FUZZ_SECONDS, it continues with seeds that no other test uses.
  for (let seed = start; seed === start || Date.now() < endMs; seed += clusters) {
    const random = seeded(seed)
    const objects = withAges(seededCluster(random))
    const questions = questionsFor(random, objects)
    const cluster = load(objects)
    const all = await answers(cluster, questions)
    const { findings } = lint(cluster.input, { isComplete: true })
    const [routes, map] = [cluster.routes(), mapOf(cluster)]
    for (const answer of all) {
      compareMatchers(cluster, answer)
      compareLint(findings, answer)
      compareFindings(findings, answer)
      listed += compareListings(routes, map, answer)
    }
    const working = all.filter(({ verdict }) => verdict === 'reaches')
    for (const answer of working.slice(0, 4)) {
      // The map's shortcut agrees, and so does an input for which nothing is cached yet.
      const { verdict, summary, backends } = await explainVerdict(objects, answer.question, cluster.explainOptions)
      expect(answer).toMatchObject({ verdict, summary, backends })
      const { kind, ...ref } = random.pick(
        answer.hops.flatMap((hop) => hop.objects).filter(({ name }) => name !== 'toolbox'),
      )
      const removed = objects.find((one) => one.kind === kind && nameOf(one.metadata) === nameOf(ref))
      if (removed === undefined) continue
      const without = load(objects.filter((one) => one !== removed))
      changes += compareDiff(without, cluster, [await answers(without, [answer.question]), [answer]], removed)
    }
  }
  expect(changes).toBeGreaterThan(0)
  expect(listed).toBeGreaterThan(0)
})

/** Checks a few seeds, or with KUBEWIRE_FUZZ_SECONDS as many as there is time for. `check` returns the violations. */
async function expectForShapes(count, check) {
  const deadlineMs = Date.now() + 1000 * Number(process.env.KUBEWIRE_FUZZ_SECONDS ?? 0)
  for (let seed = firstSeed; seed < firstSeed + count || Date.now() < deadlineMs; seed++) {
    const random = seeded(seed)
    expect(await check(seededShape(random), random), `seed ${seed}`).toEqual([])
  }
}

it('no two entry points give opposite answers about one fact', async () => {
  const seen = new Set()
  await expectForShapes(3 * clusters, async ({ objects, podCidr }, random) => {
    const shape = { objects, podCidr: random.pick([podCidr, undefined]), isComplete: random.chance(0.3) }
    const found = await answersAbout(facts, shape)
    const withDefaultDns = objects.filter(({ metadata }) => metadata.namespace !== 'kube-system')
    found.get(nameResolves).diff = diff(withDefaultDns, objects).cut.length === 0
    const has = (fact, answer) => Object.values(found.get(fact) ?? {}).includes(answer)
    for (const answer of [...found.values()].flatMap(Object.values)) seen.add(answer)
    return facts
      .filter((fact) => has(fact, true) && (has(fact, false) || has(fact.excludes, true)))
      .map((fact) => JSON.stringify([found.get(fact), found.get(fact.excludes), fact]))
  })
  expect([...seen]).toEqual(expect.arrayContaining([true, false]))
})

it('an answer stays or becomes undecided when the files omit a part of the cluster', async () => {
  let undecided = 0
  await expectForShapes(1 + clusters, async (shape, random) => {
    const complete = await answersAbout(facts, shape)
    const flips = []
    for (const [omitted, partial] of Object.entries(omissionsOf(shape, random)))
      for (const [fact, found] of await answersAbout(
        facts.filter((one) => !isAssumed(omitted, one)),
        partial,
      ))
        for (const [entryPoint, answer] of Object.entries(found)) {
          const before = complete.get(fact)[entryPoint]
          if (before === undefined || answer === before) continue
          if (answer === undefined) undecided++
          else
            flips.push(
              `without ${omitted}, ${entryPoint} ${JSON.stringify(fact[entryPoint] ?? fact.toReach)} is ${answer}`,
            )
        }
    return flips
  })
  expect(undecided).toBeGreaterThan(0)
})
