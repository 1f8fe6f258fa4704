// No assertion about a request passes unless it is true of ingress-ts on real nginx. KUBEWIRE_SEEDS=500 tries that many
// directories of manifests, from KUBEWIRE_SEED on. referee.kernel.ts does the same for Services and DNS.
//
// Scenarios, matchers and `explain` judge the requests that nginx gets, with random annotations and ConfigMap keys. So
// a new annotation or key needs a sample value in assertions/settings.ts, or a reason there to have none.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { whyNoDaemons } from '../harness/guards.ts'
import { openLab } from '../ingress/lab/open-lab.ts'
import { aboutConnection, aboutResponse, aboutServing, isAdmitted } from './assertions/about-requests.ts'
import { createEvaluator, withoutPods } from './assertions/evaluate.ts'
import { loginUrl } from './assertions/mocks.ts'
import {
  allowingSnippets,
  controllerOf,
  createFixedObjects,
  rulesOf,
  seededRequests,
  seededSettings,
} from './assertions/seeded-site.ts'
import { annotationValues, configMapValues } from './assertions/settings.ts'

const firstSeed = Number(process.env['KUBEWIRE_SEED'] ?? 1)
const seedCount = Number(process.env['KUBEWIRE_SEEDS'] ?? 30)

it('has values for every setting that is not listed as unsampled', () => {
  expect([...annotationValues, ...configMapValues].filter(([, values]) => values.length === 0)).toEqual([])
})

describe.skipIf(whyNoDaemons() !== undefined)('no untrue assertion passes', () => {
  let scratch: string
  let lab: Awaited<ReturnType<typeof openLab>>
  let evaluator: Awaited<ReturnType<typeof createEvaluator>>
  let shared: ReturnType<typeof createFixedObjects>
  let round = 0
  beforeAll(async () => {
    scratch = mkdtempSync(join(tmpdir(), 'kwtest-assertions-'))
    shared = createFixedObjects()
    evaluator = await createEvaluator(scratch)
    lab = await openLab('assertions')
    await lab.run('startMocks')
  })
  afterAll(async () => {
    await lab?.close()
    rmSync(scratch, { recursive: true, force: true })
  })

  async function findWrongPasses(site, requests) {
    const rules = rulesOf(site, String(round++))
    const replies = await lab.run('sendThroughRules', { ...shared, rules, settings: site.configMap, requests })
    const aged = rules.map((one, at) => ({
      ...one,
      metadata: { ...one.metadata, creationTimestamp: `2026-01-01T00:00:0${at}Z` },
    }))
    const files = [...shared.fixed, ...controllerOf(site), ...aged]
    const [all, denials] = [[], []]
    for (const [at, request] of requests.entries()) {
      const reply = replies[at]
      // `toServe` assumes that the authentication service accepts the request, and sends no certificate.
      const assumption = request.hasCredentials ? /auth-tls-secret/ : /auth-tls-secret|auth-url/
      const serving = assumption.test(JSON.stringify(site)) ? [] : aboutServing(request, reply)
      // Each run of `explain` reads the files again.
      const connection = aboutConnection(request, reply).filter(({ explain }) => !explain || at < 2)
      all.push(...aboutResponse(request, reply), ...serving, ...connection)
      // Incomplete files do not show that a Secret is missing.
      if (!isAdmitted(reply) && ![site.site, site.api].some((one) => one?.['auth-secret'] === 'absent'))
        denials.push(...[...serving, ...connection].filter(({ isTrue }) => !isTrue))
    }
    const withPods = await evaluator.findWrongPasses(files, all, true)
    return {
      replies,
      wrongPasses: [...withPods, ...(await evaluator.findWrongPasses(withoutPods(files), denials, false))],
    }
  }

  const allowList = { 'whitelist-source-range': '198.51.100.128/25' }
  const withHeader = { ...allowingSnippets, 'add-headers': 'victim/headers' }
  it.each([
    ['an allow list in the ConfigMap', { configMap: allowList }, 403],
    ['an allow list in an annotation', { configMap: {}, site: allowList }, 403],
    ['an allow list with error pages', { configMap: {}, site: { ...allowList, 'custom-http-errors': '403' } }, 404],
    [
      'a header that a snippet removes',
      { configMap: withHeader, site: { 'configuration-snippet': 'more_clear_headers X-Frame-Options;' } },
      200,
    ],
    [
      'a snippet before a host without rules',
      { configMap: { 'location-snippet': 'return 403;' }, hasWorkload: true },
      403,
      { host: 'alias.test' },
    ],
    [
      'a sign-in page',
      {
        configMap: {},
        site: { 'auth-type': 'basic', 'auth-secret': 'users', 'auth-url': loginUrl, 'auth-signin': loginUrl },
      },
      302,
      { path: '/x?q=1', hasCredentials: false },
    ],
  ])('with %s', async (_, site, status, changes = {}) => {
    const request = {
      scheme: 'http',
      method: 'GET',
      host: 'site.test',
      path: '/',
      client: '198.51.100.7',
      headers: {},
      hasCredentials: true,
      ...changes,
    }
    expect(await findWrongPasses(site, [request])).toMatchObject({ replies: [{ status }], wrongPasses: [] })
  })

  it('with seeded settings', { timeout: 180_000 + seedCount * 20_000 }, async () => {
    const failedSeeds = []
    for (let seed = firstSeed; seed < firstSeed + seedCount; seed++) {
      const site = seededSettings(seed)
      const { wrongPasses } = await findWrongPasses(site, seededRequests(seed, 10))
      if (wrongPasses.length === 0) continue
      failedSeeds.push(seed)
      console.log([`seed ${seed}: ${JSON.stringify(site)}`, ...wrongPasses].join('\n  '))
    }
    console.log(`seeds from ${firstSeed}: ${JSON.stringify(evaluator.counts)}`)
    expect(failedSeeds).toEqual([])
    for (const [name, { all, undecided }] of Object.entries(evaluator.counts)) expect(undecided, name).toBeLessThan(all)
  })
})
