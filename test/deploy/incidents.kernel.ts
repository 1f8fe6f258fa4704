// Causes the incident of each alert on the real daemon, and gives the scraped series to promtool.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { whyNoDaemons } from '../harness/guards.ts'
import { alertFiles, alertNames, runRuleTests } from './alert-rules.ts'
import { type IncidentRun, lockTable, settingsWith, startIncidentRun } from './incident-run.ts'
import {
  dnsIncidents,
  ingressIncidents,
  iptablesIncidents,
  leftoverIncident,
  nftablesIncidents,
  notCaused,
  usualWork,
} from './incidents.ts'
import { incidentTest, inputSeries, recordIncident, scrape } from './record-incident.ts'
import { oneIngress } from './running-objects.ts'

it('every alert has an incident, or a reason to have none', () => {
  const incidents = [dnsIncidents, iptablesIncidents, nftablesIncidents, leftoverIncident(), ingressIncidents].flat()
  const raised = new Set(incidents.flatMap(({ raises }) => Object.keys(raises)))
  expect([...raised, ...Object.keys(notCaused)].sort()).toEqual(alertNames().sort())
})

async function expectToPass(run: IncidentRun, tests) {
  const files = alertFiles.filter((file) => file.includes(`/${run.name}/`))
  expect(await runRuleTests(tests, run.dir, files)).toMatch('SUCCESS')
}

async function expectAlerts(run: IncidentRun, incidents) {
  const tests = []
  for (const incident of incidents) tests.push(incidentTest(run.name, incident, await recordIncident(run, incident)))
  await expectToPass(run, tests)
}

/** Each daemon's reload, which resolves when it is done. The proxy has none. */
const reloads = {
  'coredns-ts': ({ dir, program }) => {
    writeFileSync(join(dir, 'Corefile'), readFileSync(join(dir, 'Corefile'), 'utf8').replace('cache 5', 'cache 6'))
    return program.waitUntil(() => program.output().includes('Reloading complete'))
  },
  'kube-proxy-ts': () => {},
  'ingress-ts': ({ api, program }) => {
    const foreign = oneIngress('foreign', 'absent', { 'configuration-snippet': 'typo;', 'auth-url': ';' })
    api.apply({ ...foreign, spec: { ...foreign.spec, ingressClassName: 'traefik' } })
    api.put(settingsWith({ 'keep-alive': '9' }))
    return program.waitUntil(() => program.output().includes('setting keep-alive changed'))
  },
}

/** Resolves when the daemon has listed its EndpointSlices again, and watches them. */
async function restartApiServer({ api, program, rights }: IncidentRun) {
  api.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `other-${rights.length}`, namespace: 'shop' } })
  const since = rights.length
  api.faults.inject({ kind: 'restart', downMs: 500 })
  const verbs = () => rights.slice(since).flatMap(({ resource, verb }) => (resource === 'endpointslices' ? verb : []))
  await program.waitUntil(() => verbs().join().endsWith('list,watch'), 60_000)
}

describe.skipIf(whyNoDaemons() !== undefined).concurrent.each([
  ['coredns-ts', dnsIncidents],
  ['kube-proxy-ts', iptablesIncidents],
  ['ingress-ts', ingressIncidents],
])('%s', (name, incidents) => {
  it('raises no alert for a reload and two restarts of the API server, and each alert during its incident', async ({
    onTestFinished,
  }) => {
    const run = await startIncidentRun(name, 'iptables')
    onTestFinished(run.close)
    // The scrapes are six minutes apart, so that the ranges of the rules span several of them.
    const phases = []
    for (const step of [() => {}, reloads[name], restartApiServer, restartApiServer, usualWork[name]]) {
      await step(run)
      const now = await scrape(run)
      phases.push({ from: now, to: now, minutes: phases.length < 4 ? 6 : 75 })
    }
    const everFired = { expr: 'max_over_time(ALERTS{alertstate="firing"}[2h])', eval_time: '96m', exp_samples: [] }
    await expectToPass(run, [
      { interval: '1m', input_series: inputSeries(name, phases), promql_expr_test: [everFired] },
    ])

    await expectAlerts(run, incidents)
  }, 900_000)
})

describe.skipIf(whyNoDaemons() !== undefined).concurrent('kube-proxy-ts', () => {
  it('raises its alert while nft fails', async ({ onTestFinished }) => {
    const run = await startIncidentRun('kube-proxy-ts', 'nftables')
    onTestFinished(run.close)
    await expectAlerts(run, nftablesIncidents)
  }, 300_000)

  it("raises its alert while it cannot delete another mode's table", async ({ onTestFinished }) => {
    let owner: Awaited<ReturnType<typeof lockTable>>
    const run = await startIncidentRun('kube-proxy-ts', 'iptables', async (netns) => {
      owner = await lockTable(netns, 'kube-proxy')
    })
    onTestFinished(run.close)
    await expectAlerts(run, [leftoverIncident(() => owner.stop())])
  }, 300_000)
})
