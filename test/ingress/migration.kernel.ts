// The migration guide on real nginx, with the real ingress2gateway: `ingress diff` must report whatever a client or a
// backend can tell apart. KUBEWIRE_SEED chooses other combinations of annotations.
//
// The test converts an Ingress for each annotation that ingress2gateway converts, and for seeded combinations. It sends
// the same requests before and after the switch, and compares the status, `Location`, cookies, CORS headers as a
// browser reads them, and what the backend receives.

import { readFileSync } from 'node:fs'
import { diffIngress } from '@kubewire/analysis'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { makePair } from '../deploy/canaries.ts'
import { whyNoOriginals } from '../harness/api-server.ts'
import { whyNoIngress } from '../harness/guards.ts'
import { migrationCases } from './lab/migration/cases.ts'
import { convert, ingressesOf, routesOf, supportOf } from './lab/migration/convert.ts'
import { describes, differencesOf, harmless } from './lab/migration/differences.ts'
import { proxyAddress } from './lab/migration/observe.ts'
import { configMap } from './lab/objects.ts'
import { openLab } from './lab/open-lab.ts'

const planned = migrationCases(Number(process.env.KUBEWIRE_SEED ?? 1), process.env.KUBEWIRE_THOROUGH ? 100 : 12)
const settings = { 'use-forwarded-headers': 'true', 'proxy-real-ip-cidr': `${proxyAddress}/32` }
/** The cases run in batches, so that the duration of one hook does not grow with the number of combinations. */
const casesPerLab = 52

describe.skipIf((whyNoIngress() ?? whyNoOriginals('ingress2gateway')) !== undefined)('a migrated host', () => {
  let lab: Awaited<ReturnType<typeof openLab>>
  const cases = []
  const observed = []

  /** Migrates the hosts of `batch` in a new lab, and appends the results to `cases` and `observed`. */
  async function migrate(batch) {
    const pairs = { server: makePair('backend.test'), client: makePair('ann') }
    const converted = convert(batch.flatMap(ingressesOf))
    const prepared = batch.map((one) => ({
      ...one,
      support: supportOf(one, pairs),
      ingresses: ingressesOf(one),
      routes: routesOf(one, converted),
      hasOwnService: one.steps.includes('frontend'),
    }))
    const shared = prepared.filter(({ hasOwnService }) => !hasOwnService).map(({ namespace }) => `${namespace}/*`)
    await lab?.close()
    lab = await openLab('migration', ['--enable-ssl-passthrough', `--shared-gateways=ingress/edge,${shared}`])
    observed.push(...(await lab.run('observeMigration', { cases: prepared, settings, pairs })))
    cases.push(...prepared)
  }

  for (let first = 0; first < planned.length; first += casesPerLab)
    beforeAll(() => migrate(planned.slice(first, first + casesPerLab)))
  afterAll(() => lab?.close())

  it.each(planned.map(({ title }, at) => [title, at]))('has no unreported difference: %s', (_, at) => {
    const { support, ingresses, routes, isEquivalent } = cases[at]
    const old = [configMap('ingress-nginx', 'ingress-nginx-controller', settings), ...support, ...ingresses]
    const { changes } = diffIngress(old, routes, { sslPassthrough: true })
    const differences = observed[at]
      .flatMap(differencesOf)
      .filter((difference) => !Object.values(harmless).some((isHarmless) => isHarmless(difference)))
    const unreported = differences
      .filter((difference) => !changes.some((change) => describes(change, difference)))
      .map(({ sent, aspect, before, after }) => {
        return `${sent.client} ${sent.method} ${sent.scheme} ${sent.path}: ${aspect}: ${before} → ${after}`
      })
    const reported = changes.map(({ question, before, after }) => `${question}: ${before} → ${after}`)
    expect(unreported, `reported:\n${reported.join('\n')}\n`).toEqual([])
    expect(observed[at].map(({ before }) => before.status).filter((status) => status === 0 || status >= 500)).toEqual(
      [],
    )
    if (isEquivalent) expect([...differences, ...changes]).toEqual([])
  })

  it('shows each harmless difference, and the reference gives a reason for it', () => {
    const reference = readFileSync(new URL('../../docs/reference/gateways-and-routes.md', import.meta.url), 'utf8')
    const differences = observed.flat().flatMap(differencesOf)
    for (const [name, isHarmless] of Object.entries(harmless)) {
      expect(differences.some(isHarmless), name).toBe(true)
      expect(reference.includes(`\n| ${name} | `), name).toBe(true)
    }
  })
})
