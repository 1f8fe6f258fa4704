// The incident of each alert: how to cause it on a running daemon, and how to end it.

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { KubeObject } from '@kubewire/kube-model'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { canarySecrets } from './canaries.ts'
import { type IncidentRun, lockTable, pairFor, settingsWith, sliceTriggeredAgo } from './incident-run.ts'
import type { RunningName } from './running-daemons.ts'
import { backendAddress, oneIngress, runningObjects } from './running-objects.ts'

export interface Incident {
  readonly name: string
  /** Each alert, with the series that shows its incident. */
  readonly raises: Readonly<Record<string, RegExp>>
  readonly cause?: Cause
  /** Is repeated during the incident, in the place of the daemon's usual work. */
  readonly repeat?: (run: IncidentRun) => unknown
}

/** Causes an incident, and returns the function that ends it. */
type Cause = (run: IncidentRun) => End | Promise<End>
type End = () => unknown

/** The alerts that have only the written series of alert-cases.ts, and why. */
export const notCaused: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    ['Dns', 'ServiceProxy', 'Ingress'].flatMap((daemon) => [
      [`${daemon}Down`, 'The daemon exports nothing, and Prometheus writes `up`.'],
      [`${daemon}Absent`, "The incident is in Prometheus's service discovery."],
    ]),
  ),
  DnsShedding: 'It needs a flood that fills the memory budget.',
  IngressPushFailing: 'The next retry repairs a full dictionary, so a lasting failure needs a lack of memory.',
}

let counter = 0
const dig = ({ netns }: IncidentRun, name: string): Promise<unknown> =>
  netns.run('dig', ['+tries=1', '+time=7', '@127.0.0.1', name])
const request = ({ netns }: IncidentRun, name: string): Promise<unknown> =>
  netns.run('curl', ['-s', '-m', '5.5', '-H', `Host: ${name}.example.org`, '127.0.0.1'])
const checkHealth = ({ netns }: IncidentRun): Promise<unknown> => netns.run('curl', ['-s', '127.0.0.1:10256/healthz'])

/** Sends an event on each watch that `kubewire_apiserver_silence_seconds` follows. */
function touchObjects({ api }: IncidentRun): void {
  const labelled = (object: KubeObject): KubeObject => ({
    ...object,
    metadata: { ...object.metadata, labels: { touched: String(counter++) } },
  })
  api.apply(sliceTriggeredAgo(0), labelled(service('shop/tea', { clusterIP: '10.96.0.20' })))
  api.apply(labelled(oneIngress('plain', 'tea', {})))
}

/** What a healthy daemon is given to do, again and again. */
export const usualWork: Readonly<Record<RunningName, (run: IncidentRun) => Promise<unknown>>> = {
  'coredns-ts': (run) => Promise.all([touchObjects(run), dig(run, `a${counter++}.example.net`)]),
  'kube-proxy-ts': (run) => Promise.all([touchObjects(run), checkHealth(run)]),
  'ingress-ts': (run) => Promise.all([touchObjects(run), request(run, 'plain')]),
}

function replacing(file: string, edit: (text: string) => string): Cause {
  return ({ dir }) => {
    const text = readFileSync(join(dir, file), 'utf8')
    writeFileSync(join(dir, file), edit(text))
    return () => writeFileSync(join(dir, file), text)
  }
}

function applying(object: KubeObject, repaired?: KubeObject): Cause {
  return ({ api }) => {
    api.apply(object)
    const { kind = '', metadata: { name = '', namespace } = {} } = object
    return () => (repaired === undefined ? api.delete(kind, name, namespace) : api.apply(repaired))
  }
}

function dropping(protocol: string, port: number): Cause {
  const rule = ['INPUT', '-p', protocol, '--dport', String(port), '-j', 'DROP']
  return async ({ netns }) => {
    await netns.mustRun('iptables', ['-I', ...rule])
    return () => netns.mustRun('iptables', ['-D', ...rule])
  }
}

function locking(table: string): Cause {
  return async ({ netns }) => (await lockTable(netns, table)).stop.bind(undefined, 'SIGTERM')
}

function lostApiServer(alert: string): Incident {
  return {
    name: 'the API server is away',
    raises: { [alert]: /^kubewire_apiserver_silence_seconds/ },
    cause({ api }) {
      api.faults.inject({ kind: 'serverError', times: 0 })
      api.dropConnections()
      return () => api.faults.clear()
    },
  }
}

/** The series of a histogram's sum, or of a metric with these labels. */
const series = (name: string, labels = ''): RegExp => new RegExp(`^\\w*${name}(?:\\{.*${labels}|$)`)
const reloadFailing = { DnsCorefileRefused: series('reload_failing') }

export const dnsIncidents: readonly Incident[] = [
  {
    name: 'the upstream is silent',
    raises: {
      DnsServerErrors: series('dns_responses_total', 'rcode="SERVFAIL"'),
      DnsSlow: series('dns_request_duration_seconds_sum'),
      DnsForwardBroken: series('forward_healthcheck_broken_total'),
      DnsForwardRejects: series('forward_max_concurrent_rejects_total'),
    },
    cause: dropping('udp', 5353),
    repeat: (run) => Promise.all(Array.from({ length: 5 }, () => dig(run, `a${counter++}.example.net`))),
  },
  { name: 'a plugin throws', raises: { DnsPanics: series('panics_total') }, repeat: (run) => dig(run, 'bug.test') },
  {
    name: 'the Corefile is invalid',
    raises: reloadFailing,
    cause: replacing('Corefile', (text) => text.replace('buggy', 'bugy')),
  },
  { name: 'a zone file is invalid', raises: reloadFailing, cause: replacing('zone', (text) => `${text}www IN A\n`) },
  {
    name: 'a hosts file is gone',
    raises: reloadFailing,
    cause(run) {
      const end = replacing('hosts', (text) => text)(run)
      rmSync(join(run.dir, 'hosts'))
      return end
    },
  },
  {
    name: 'endpoint changes arrive a minute late',
    raises: { DnsProgrammingSlow: series('programming_duration_seconds_sum') },
    repeat: ({ api }) => api.apply(sliceTriggeredAgo(60)),
  },
  lostApiServer('DnsOutOfTouch'),
]

const objectNamed = (kind: string, name: string): KubeObject =>
  runningObjects().find((one) => one.kind === kind && one.metadata?.name === name) ?? {}
const addEndpoint = ({ api }: IncidentRun): unknown =>
  api.apply(endpointSlice('shop/tea', [backendAddress, `10.20.5.${1 + (counter++ % 200)}`]))

export const iptablesIncidents: readonly Incident[] = [
  {
    name: 'iptables-restore fails',
    raises: {
      ServiceProxyRestoreFails: series('iptables_restore_failures_total'),
      ServiceProxyBehind: series('iptables_restore_failures_total'),
    },
    cause: locking('nat'),
    repeat: addEndpoint,
  },
  {
    name: "another program keeps deleting the proxy's chains",
    raises: { ServiceProxyPartialRestoreFails: series('partial_restore_failures_total') },
    async repeat(run) {
      await run.netns.run('sh', ['-c', 'iptables -t nat -F; iptables -t nat -X'])
      addEndpoint(run)
    },
  },
  {
    name: 'the Node is being removed',
    raises: { ServiceProxyUnhealthy: series('proxy_healthz_total', 'code="503"') },
    cause: applying(
      {
        ...objectNamed('Node', 'node-1'),
        spec: { taints: [{ key: 'ToBeDeletedByClusterAutoscaler', effect: 'NoSchedule' }] },
      } as KubeObject,
      objectNamed('Node', 'node-1'),
    ),
  },
  {
    name: 'a Service with a Local policy has no endpoint here',
    raises: { ServiceWithoutLocalEndpoints: series('no_local_endpoints_total') },
    cause: applying(objectNamed('Service', 'local')),
  },
  {
    name: 'the configuration file is invalid',
    raises: { ServiceProxyRestartPending: series('config_restart_pending') },
    cause: replacing('kube-proxy.json', (text) => text.replace('"mode":"iptables"', '"mode":"ipvs"')),
  },
  lostApiServer('ServiceProxyOutOfTouch'),
  {
    name: 'endpoint changes arrive 35 seconds late',
    raises: { ServiceProxySlow: series('network_programming_duration_seconds_sum') },
    // The proxy ignores changes from before its start, so this incident comes last.
    repeat: ({ api }) => api.apply(sliceTriggeredAgo(35)),
  },
]

export const nftablesIncidents: readonly Incident[] = [
  {
    name: 'nft fails',
    raises: { ServiceProxyNftFails: series('nftables_sync_failures_total') },
    cause: locking('kube-proxy'),
    repeat: addEndpoint,
  },
]

/** The table of nftables mode must be locked before the proxy starts in iptables mode. */
export const leftoverIncident = (end: End): Incident => ({
  name: "another mode's table cannot be deleted",
  raises: { ServiceProxyLeftoverRules: series('leftover_removal_failures_total') },
  cause: () => end,
})

const rejected = (name: string): Incident['raises'] => ({
  IngressRejected: series('rejected_ingress', `ingress="${name}"`),
})
const quarantined = (name: string): Incident['raises'] => ({
  IngressQuarantined: series('quarantined_ingress', `ingress="${name}"`),
})
const [invalid, typo] = [{ 'permanent-redirect': 'https://a b/;' }, { 'configuration-snippet': 'proxy_set_headr a b;' }]
const tea = (annotations = {}): KubeObject => oneIngress('tea', 'tea', annotations, 'good-tls')
const certificateFor = (days: number): KubeObject => canarySecrets(pairFor(days))[0] ?? {}
const forceReload = ({ api }: IncidentRun): unknown => api.put(settingsWith({ 'keep-alive': String(10 + counter++) }))

export const ingressIncidents: readonly Incident[] = [
  { name: 'a new Ingress is rejected', raises: rejected('new'), cause: applying(oneIngress('new', 'tea', invalid)) },
  { name: 'an update is rejected', raises: rejected('tea'), cause: applying(tea(invalid), tea()) },
  {
    name: 'a password Secret is missing',
    raises: rejected('login'),
    cause: applying(oneIngress('login', 'tea', { 'auth-type': 'basic', 'auth-secret': 'absent' })),
  },
  { name: 'a new Ingress has a typo', raises: quarantined('new'), cause: applying(oneIngress('new', 'tea', typo)) },
  { name: 'an update has a typo', raises: quarantined('tea'), cause: applying(tea(typo), tea()) },
  {
    name: 'a ConfigMap value is invalid',
    raises: { IngressSettingRejected: series('rejected_setting') },
    cause({ api }) {
      api.put(settingsWith({ 'keep-alive': 'long' }))
      return () => api.put(settingsWith({}))
    },
  },
  {
    name: 'a Service is missing',
    raises: {
      IngressOrphaned: series('orphan_ingress', 'ingress="orphan"'),
      IngressServerErrors: series('controller_requests', 'status="503"'),
    },
    cause: applying(oneIngress('orphan', 'absent', {}), oneIngress('orphan', 'tea', {})),
    repeat: (run) => request(run, 'orphan'),
  },
  {
    name: 'a certificate expires in two days',
    raises: { IngressCertificateExpires: series('ssl_expire_time_seconds') },
    cause({ api }) {
      api.apply(certificateFor(2))
      return () => api.apply(certificateFor(90))
    },
  },
  {
    name: 'the ConfigMap keeps changing',
    raises: { IngressReloadsOften: series('reload_reasons') },
    repeat: (run) => Promise.all([forceReload(run), sleep(500)]),
  },
  {
    name: 'nginx.conf cannot be written',
    raises: { IngressReloadFailed: series('config_last_reload_successful') },
    cause(run) {
      // Each concurrent `nginx -t` has a file of its own.
      const candidates = Array.from({ length: 8 }, (_, at) => join(run.dir, `run/nginx.conf.candidate.${at}`))
      for (const path of candidates) {
        rmSync(path, { force: true })
        mkdirSync(path)
      }
      forceReload(run)
      return () => candidates.map((path) => rmSync(path, { recursive: true }))
    },
  },
  {
    name: 'the backend is silent',
    raises: { IngressSlow: series('request_duration_seconds_sum') },
    cause: dropping('tcp', 8080),
  },
  lostApiServer('IngressOutOfTouch'),
]
