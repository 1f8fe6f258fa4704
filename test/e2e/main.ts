// `npm run e2e`: sets up a cluster, loads the images, runs the scenarios or Kubernetes' own specs, and cleans up.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { familyChoices, type IpFamily } from './cluster/addresses.ts'
import type { Cluster } from './cluster/cluster.ts'
import { connectToKind } from './cluster/kind-cluster.ts'
import { LocalCluster } from './cluster/local-cluster.ts'
import { runGatewayConformance } from './gateway/run-conformance.ts'
import { checkLiveAlerts } from './live-alerts.ts'
import { type Outcome, say, summarize } from './results.ts'
import { runScenarios, selectScenarios } from './scenarios/run-scenarios.ts'
import { runUpstream } from './upstream/run-upstream.ts'
import { Workstation } from './workstation.ts'

const usage = `Usage: npm run e2e -- [flags]

  --focus REGEX         run only the scenarios or specs whose name matches
  --upstream            run Kubernetes' [sig-network] specs instead of the scenarios
  --gateway             run the Gateway API conformance suite instead; --focus takes the name of one test
  --alerts              only check the alerts under Prometheus, which a run of all scenarios ends with
  --ip-family FAMILY    ipv4 (default), ipv6 or dual, for the built-in cluster
  --keep                leave the cluster up afterwards
  --kubeconfig FILE     use this disposable kind cluster, or one that --keep left up
  --delete              delete the cluster that --keep left up (with --kubeconfig)
  --kubernetes VERSION  the conda-forge version of the built-in cluster (default 1.34)`

const options = {
  focus: { type: 'string', default: '' },
  upstream: { type: 'boolean', default: false },
  gateway: { type: 'boolean', default: false },
  alerts: { type: 'boolean', default: false },
  'ip-family': { type: 'string', default: 'ipv4' },
  keep: { type: 'boolean', default: false },
  kubeconfig: { type: 'string' },
  delete: { type: 'boolean', default: false },
  kubernetes: { type: 'string', default: '1.34' },
  help: { type: 'boolean', default: false },
} as const
type Flags = ReturnType<typeof parseArgs<{ options: typeof options }>>['values']

const cleanups: (() => unknown)[] = []
const interrupted = new Promise<never>((_, reject) => {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => reject(new Error(`Stopped by ${signal}`)))
})
interrupted.catch(() => {})

const outcomes: Outcome[] = []
const fail = (error: Error): void => {
  console.error(error.message)
  outcomes.push('failed')
}
await Promise.race([main(), interrupted]).catch(fail)
for (const cleanUp of cleanups.reverse()) await Promise.resolve().then(cleanUp).catch(fail)
if (outcomes.length > 0) console.log(summarize(outcomes))
process.exit(outcomes.includes('failed') ? 1 : 0)

async function main(): Promise<void> {
  const { values: flags } = parseArgs({ options })
  if (flags.help) return console.log(usage)
  if (flags.alerts) return checkAlerts()
  // kubectl reads an empty --kubeconfig as "use the current context".
  if (flags.kubeconfig === '') throw new Error('--kubeconfig is empty: give the path of a kubeconfig file')
  const kubeconfig = flags.kubeconfig && resolve(process.env['INIT_CWD'] ?? '', flags.kubeconfig)
  const kept = kubeconfig === undefined ? undefined : LocalCluster.find(kubeconfig)
  if (flags.delete) {
    if (kept === undefined) throw new Error('--delete needs the --kubeconfig that --keep printed')
    return kept.delete()
  }
  const focus = new RegExp(flags.focus)
  const given = kubeconfig === undefined ? undefined : (kept ?? (await connectToKind(kubeconfig)))
  const families = given?.families ?? familyChoices[flags['ip-family']]
  if (families === undefined) throw new Error('--ip-family must be ipv4, ipv6 or dual')
  if (flags.gateway && families.includes('IPv6')) throw new Error('--gateway needs an IPv4 cluster')
  const scenarios = flags.upstream || flags.gateway ? [] : selectScenarios(focus, families)
  const cluster = given ?? (await startCluster(flags, families))
  const directory = mkdtempSync(join(tmpdir(), 'kubewire-e2e-'))
  cleanups.push(() => rmSync(directory, { recursive: true }))
  const shell = new Workstation(cluster, directory)
  const results = flags.gateway
    ? runGatewayConformance(shell, flags.focus)
    : flags.upstream
      ? runUpstream(shell, focus)
      : runScenarios(shell, scenarios)
  for await (const outcome of results) outcomes.push(outcome)
  if (scenarios.length > 0 && flags.focus === '' && cluster instanceof LocalCluster) await checkAlerts()
}

async function checkAlerts(): Promise<void> {
  await checkLiveAlerts()
  outcomes.push('passed')
}

async function startCluster(flags: Flags, families: readonly IpFamily[]): Promise<Cluster> {
  say(`starting Kubernetes ${flags.kubernetes}; the first run also downloads and builds it`)
  // The traffic distribution specs need three zones.
  const cluster = await LocalCluster.create(flags.kubernetes, flags.upstream ? 3 : 2, families)
  const howToUse = `the cluster is still up:
  ${cluster.outside.join(' ')} KUBECONFIG=${cluster.kubeconfig} bash
  npm run e2e -- --kubeconfig ${cluster.kubeconfig} --delete`
  cleanups.push(() => (flags.keep ? say(howToUse) : cluster.delete()))
  await cluster.start()
  return cluster
}
