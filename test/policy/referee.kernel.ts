// `explain` against the real daemons, as `kubewire up` runs them: for seeded clusters, verdict and backends must agree.
// No untrue scenario or matcher about their Services may pass.
// KUBEWIRE_QUESTIONS=10000 asks that many, 100 in each cluster. A site that a rule test calls closed must refuse the client.

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { explain, printDiagnosis, readManifests } from '@kubewire/analysis'
import { loadCluster } from '@kubewire/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { baseManifests } from '../../apps/kubewire/src/up/base-manifests.ts'
import { demoNetwork } from '../../apps/kubewire/src/up/plan.ts'
import { seeded } from '../differential/seeded.ts'
import { bundleDaemon } from '../harness/daemon.ts'
import { whyNoDaemons } from '../harness/guards.ts'
import { aboutServiceConnection, connectionsTo } from './assertions/about-services.ts'
import { createEvaluator, withoutPods } from './assertions/evaluate.ts'
import { configMap } from './closed/objects.ts'
import { closedVerdicts, forgedAddresses, seededSites } from './closed/seeded-front.ts'
import { forSeeds } from './for-seeds.ts'
import {
  externalIpApplication,
  inOrderOfPrecedence,
  seededAttempt,
  seededCluster,
  withAges,
} from './referee-cluster.ts'

const firstSeed = Number(process.env['KUBEWIRE_SEED'] ?? 1)
const wanted = Number(process.env['KUBEWIRE_QUESTIONS'] ?? 200)
const forMs = Number(process.env['KUBEWIRE_FUZZ_SECONDS'] ?? 0) * 1000
const name = `kwr${process.pid}`

describe.skipIf(whyNoDaemons() !== undefined)('explain and the daemons', () => {
  const directory = mkdtempSync(join(tmpdir(), 'kubewire-referee-'))
  const manifests = join(directory, 'manifests')
  let child: string
  beforeAll(async () => {
    chmodSync(directory, 0o755)
    mkdirSync(manifests)
    for (const app of ['coredns-ts', 'kube-proxy-ts', 'ingress-ts', 'kubewire'] as const)
      cpSync(dirname(await bundleDaemon(app)), join(directory, app, 'dist'), { recursive: true })
    child = await bundleDaemon('test/policy/referee-child.ts')
  }, 180_000)
  afterAll(() => rmSync(directory, { recursive: true, force: true }))

  const textOf = (all) => all.map((object) => `---\n${JSON.stringify(object)}\n`).join('')

  function attemptFrom(client, jobs) {
    const command = ['netns', 'exec', `${name}-${client}`, process.execPath, child]
    return JSON.parse(execFileSync('ip', command, { input: JSON.stringify(jobs), encoding: 'utf8' }))
  }

  async function whileUp(text, use) {
    writeFileSync(join(manifests, 'all.yaml'), text)
    const up = spawn(process.execPath, [
      join(directory, 'kubewire/dist/main.js'),
      'up',
      '-f',
      manifests,
      '--name',
      name,
    ])
    const closed = once(up, 'close')
    let said = ''
    try {
      await new Promise((resolve, reject) => {
        for (const stream of [up.stdout, up.stderr])
          stream.on('data', (chunk) => {
            said += chunk
            if (said.includes('Ctrl-C stops the demo')) resolve(undefined)
          })
        void closed.then(() => reject(new Error(said)))
      })
      return use()
    } finally {
      up.kill('SIGINT')
      await closed
    }
  }

  /** For each question, what `explain` says and what happens; and the assertions that wrongly pass. */
  async function round(seed, count, { findWrongPasses }) {
    const random = seeded(seed)
    const sampled = seededCluster(random)
    const objects = [...sampled, ...externalIpApplication]
    const text = textOf(inOrderOfPrecedence(objects))
    const input = readManifests(`${baseManifests}${textOf(withAges(objects))}`)
    const jobs = objects.filter(({ kind }) => kind === 'Service').flatMap(connectionsTo)
    for (let at = 0; at < count; at++) {
      const attempt = seededAttempt(random, sampled)
      const diagnosis = await explain(input, attempt.question, { isComplete: true })
      const ends = diagnosis.backends.map(
        ({ workload, port }) => `${input.snapshot.pods.get(workload?.name, workload?.namespace)?.status.podIP}:${port}`,
      )
      const rest = { reaches: [], partly: ['fails'], fails: ['fails'], unknown: ['unknown'] }[diagnosis.verdict]
      jobs.push({ ...attempt, diagnosis, expected: [...new Set([...ends, ...rest])].sort() })
    }
    const all = await whileUp(text, () =>
      ['client', 'outside'].flatMap((client) => {
        const own = jobs.filter((job) => job.client === client)
        const outcomes = attemptFrom(client, own)
        return own.map((job, at) => ({ ...job, ...outcomes[at] }))
      }),
    )
    const assertions = all.filter((job) => job.service).flatMap(aboutServiceConnection)
    // The rules of one node are tested for the endpoints that the files have.
    const endToEnd = assertions.filter(({ key, matcher }) => key !== 'flows' && matcher !== 'toDeliver')
    const onlyClient = [
      ...withoutPods(input.objects),
      input.objects.find(({ metadata }) => metadata.name === 'toolbox'),
    ]
    const wrongPasses = [
      ...(await findWrongPasses(input.objects, assertions, true)),
      ...(await findWrongPasses(onlyClient, endToEnd, false)),
    ]
    return { results: all.filter((job) => job.question), wrongPasses }
  }

  it('agree on the verdict and on every backend', { timeout: 180_000 + forMs + wanted * 1000 }, async () => {
    const evaluator = await createEvaluator(directory)
    const endMs = Date.now() + forMs
    const verdicts = { reaches: 0, partly: 0, fails: 0, unknown: 0 }
    const differences = []
    for (let seed = firstSeed, asked = 0; asked < wanted || Date.now() < endMs; seed++) {
      const known = differences.length
      const { results, wrongPasses } = await round(seed, Math.min(wanted, 100), evaluator)
      for (const { question, diagnosis, expected, found } of results) {
        verdicts[diagnosis.verdict]++
        if (expected.join() !== found.join())
          differences.push(
            `seed ${seed} ${question.headers ?? ''}: found ${found}, expected ${expected}\n${printDiagnosis(diagnosis)}`,
          )
      }
      differences.push(...wrongPasses.map((one) => `seed ${seed}: ${one}`))
      asked += results.length
      if (wanted > 400 && differences.length > known) console.log(differences.slice(known, known + 5).join('\n'))
      if (wanted > 400) console.log(`seed ${seed}: ${JSON.stringify(verdicts)}, ${differences.length} differences`)
    }
    if (wanted > 400) console.log(JSON.stringify(evaluator.counts))
    expect(differences.length, differences.slice(0, 20).join('\n')).toBe(0)
    expect(Math.min(verdicts.reaches, verdicts.fails)).toBeGreaterThan(0)
  })

  it('refuse the client at each site that is called closed', { timeout: 180_000 + forMs }, async () => {
    const { objects: base } = readManifests(baseManifests)
    const front = base.find(({ kind, metadata }) => kind === 'Service' && metadata.namespace === 'ingress-nginx')
    const counts = { closed: 0, open: 0 }
    await forSeeds(async (random) => {
      const { first, sites, common, files } = seededSites(random, 1, 12)
      const running = [
        ...common,
        { ...front, spec: { ...front.spec, externalTrafficPolicy: first.policy } },
        configMap('ingress-nginx', 'ingress-nginx-controller', first.settings),
      ]
      const jobsOf = (site) =>
        forgedAddresses.map((forged) => ({
          host: demoNetwork.ingressLoadBalancerIp,
          port: 80,
          path: '/',
          headers: { host: `${site.name}.test`, ...(forged && { 'x-forwarded-for': forged }) },
        }))
      const outcomes = await whileUp(textOf(running), () => attemptFrom('outside', sites.flatMap(jobsOf)))
      const verdicts = await closedVerdicts(loadCluster(files), sites)
      for (const [at, site] of sites.entries()) {
        const own = outcomes.slice(at * forgedAddresses.length, (at + 1) * forgedAddresses.length)
        const isOpen = own.some(({ found }) => found.some((outcome) => outcome !== 'fails'))
        if (isOpen) expect(verdicts[at], JSON.stringify(site)).toEqual([])
        counts.open += Number(isOpen)
        counts.closed += Number(verdicts[at].length > 0)
      }
    }, 2)
    expect(Math.min(counts.closed, counts.open)).toBeGreaterThan(0)
  })
})
