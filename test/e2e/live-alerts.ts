// A real Prometheus scrapes all three daemons, with the charts' alerts unchanged, while real faults happen. An alert counts
// as soon as it is pending; how long each then waits is tested with promtool in test/deploy.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { endpointSlice } from '@kubewire/kube-model/testing'
import { alertFiles } from '../deploy/alert-rules.ts'
import { makePair } from '../deploy/canaries.ts'
import { lockTable, makeHealthy } from '../deploy/incident-run.ts'
import { daemonNames, metricsPorts, type RunningDaemons, startRunningDaemons } from '../deploy/running-daemons.ts'
import { backendAddress, runningObjects } from '../deploy/running-objects.ts'
import { say } from './results.ts'
import { eventually } from './wait.ts'

interface Fault {
  readonly name: string
  cause(run: RunningDaemons): unknown
  readonly raises: readonly string[]
  /** Other alerts that this fault justifies, sooner or later. */
  readonly mayRaise?: readonly string[]
}

const staleRules = ['ServiceProxyBehind', 'ServiceProxyUnhealthy', 'ServiceProxyPartialRestoreFails']

/** Each list is one run. A fault stays when the next begins. */
const faultsByMode: Readonly<Record<'iptables' | 'nftables', readonly Fault[]>> = {
  iptables: [
    {
      name: 'a dead DNS upstream',
      cause: ({ netns }) => netns.mustRun('iptables', '-I INPUT -p udp --dport 5353 -j REJECT'.split(' ')),
      raises: ['DnsForwardBroken'],
      mayRaise: ['DnsServerErrors', 'DnsSlow'],
    },
    {
      name: 'a configuration that nginx rejects',
      cause: ({ daemons }) =>
        daemons['ingress-ts'].api.apply(...runningObjects().filter(({ metadata }) => metadata?.name === 'broken')),
      raises: ['IngressQuarantined'],
    },
    {
      name: 'a failing iptables-restore',
      cause: (run) => failSyncs(run, 'nat'),
      raises: ['ServiceProxyRestoreFails'],
      mayRaise: staleRules,
    },
    {
      name: 'a dead DNS server',
      cause: ({ daemons }) => daemons['coredns-ts'].program.stop('SIGKILL'),
      raises: ['DnsDown'],
    },
    {
      name: 'a dead proxy',
      cause: ({ daemons }) => daemons['kube-proxy-ts'].program.stop('SIGKILL'),
      raises: ['ServiceProxyDown'],
    },
    {
      name: 'a dead ingress controller',
      cause: ({ daemons }) => daemons['ingress-ts'].program.stop('SIGKILL'),
      raises: ['IngressDown'],
    },
  ],
  nftables: [
    {
      name: 'a failing nft',
      cause: (run) => failSyncs(run, 'kube-proxy'),
      raises: ['ServiceProxyNftFails'],
      mayRaise: staleRules,
    },
    {
      name: 'a lost API server',
      cause: ({ netns }) => netns.mustRun('iptables', '-I INPUT -p tcp --dport 6443:6445 -j DROP'.split(' ')),
      raises: ['DnsOutOfTouch', 'ServiceProxyOutOfTouch', 'IngressOutOfTouch'],
    },
  ],
}

/** Rejects unless a healthy run has no alert, and each fault raises its own and no other. Takes about five minutes. */
export async function checkLiveAlerts(): Promise<void> {
  for (const mode of ['iptables', 'nftables'] as const) {
    say(`alerts under Prometheus, with the proxy in ${mode} mode`)
    const run = await startRunningDaemons(makePair('tea.example.org'), mode)
    try {
      for (const name of daemonNames) makeHealthy(run.daemons[name].api)
      await startPrometheus(run)
      await eventually(async () => assert.deepEqual(await activeAlerts(run), []), 60)
      await sleep(10_000)
      assert.deepEqual(await activeAlerts(run), [])
      await causeInTurn(run, faultsByMode[mode])
    } finally {
      await run.close()
    }
  }
}

async function causeInTurn(run: RunningDaemons, faults: readonly Fault[]): Promise<void> {
  const justified = new Set<string>()
  for (const { name, cause, raises, mayRaise = [] } of faults) {
    await cause(run)
    for (const alert of [...raises, ...mayRaise]) justified.add(alert)
    const active = await eventually(async () => {
      const now = await activeAlerts(run)
      assert.deepEqual(
        raises.filter((alert) => !now.includes(alert)),
        [],
        `${name} raised only ${now}`,
      )
      return now
    }, 240)
    assert.deepEqual(
      active.filter((alert) => !justified.has(alert)),
      [],
      `${name} raised ${active}`,
    )
    say(`  ${name}: ${raises.join(', ')}`)
  }
}

async function startPrometheus({ dir, netns }: RunningDaemons): Promise<void> {
  const targets = daemonNames.map((name) => `127.0.0.1:${metricsPorts[name]}`)
  const configuration = {
    global: { scrape_interval: '2s', evaluation_interval: '2s' },
    rule_files: alertFiles,
    scrape_configs: [{ job_name: 'pods', honor_labels: true, static_configs: [{ targets }] }],
  }
  const file = join(dir, 'prometheus.yaml')
  writeFileSync(file, JSON.stringify(configuration))
  const args = [`--config.file=${file}`, `--storage.tsdb.path=${dir}/tsdb`, '--web.listen-address=127.0.0.1:9090']
  netns.start({ program: 'prometheus', args })
  await eventually(async () => {
    const answer = await netns.mustRun('curl', ['-fsS', '127.0.0.1:9090/api/v1/query', '-d', 'query=sum(up)'])
    assert.equal(JSON.parse(answer).data.result[0]?.value[1], '3')
  })
}

/** Also sends a request and a query, which the rates need. */
async function activeAlerts({ netns }: RunningDaemons): Promise<readonly string[]> {
  await netns.run('dig', ['+tries=1', '+time=1', '@127.0.0.1', `${Date.now()}.example.net`])
  await netns.run('curl', ['-s', '-m', '1', '-u', 'tea:milk', '-H', 'Host: users.example.org', '127.0.0.1'])
  const { data } = JSON.parse(await netns.mustRun('curl', ['-fsS', '127.0.0.1:9090/api/v1/alerts']))
  return data.alerts.map(({ labels }: { labels: { alertname: string } }) => labels.alertname)
}

async function failSyncs({ netns, daemons }: RunningDaemons, table: string): Promise<void> {
  await lockTable(netns, table)
  daemons['kube-proxy-ts'].api.apply(endpointSlice('shop/tea', [backendAddress, '10.20.3.5']))
}
