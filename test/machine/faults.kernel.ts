// The law of law.test.ts on real parts: each daemon gets a change during each fault. CoreDNS and kube-proxy get it first,
// and whatever they apply during a fault, ours must apply too. What they do otherwise is only printed.

import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { queryOf } from '@kubewire/dns-core'
import { encodeQuery } from '@kubewire/dns-core/internal'
import { describe, expect, it } from 'vitest'
import { metricSum } from '../conformance/proxy/read-metrics.ts'
import { whyNoDaemons } from '../harness/guards.ts'
import { ingressArgs } from '../harness/ingress-launch.ts'
import { ingressSubject } from '../transitions/ingress-subject.ts'
import { requestHttp } from '../transitions/node.ts'
import { createMachine } from './machine.ts'

const originalOf = (name) => join(import.meta.dirname, '../originals/bin', name)
const reason =
  whyNoDaemons() ?? (['coredns', 'kube-proxy'].map(originalOf).every(existsSync) ? undefined : 'no originals')
if (reason !== undefined) console.log(`faults.kernel.ts skipped: ${reason}`)

function dns({ directory, files, dialer }) {
  const corefile = join(directory, 'Corefile')
  writeFileSync(corefile, `.:1053 {\nlog\nprometheus :9153\nreload 2s 1s\nimport ${files}/*.override\n}\n`)
  return {
    args: ['-conf', corefile],
    metrics: [9153, 'coredns_reload_failed_total', 'coredns_hosts_reload_timestamp_seconds'],
    change: (n) =>
      writeFileSync(
        join(files, 'a.override'),
        `hosts /dev/null {\n10.0.0.1 web-1.test\n10.0.0.${n} web-${n}.test\n}\n`,
      ),
    async serves(n, timeoutMs) {
      const send = String.fromCharCode(...encodeQuery(queryOf(`web-${n}.test.`, 1, { id: 1 })))
      const { answer = '' } = await dialer.dial({ protocol: 'udp', address: '127.0.0.1', port: 1053, send, timeoutMs })
      return answer.endsWith(String.fromCharCode(10, 0, 0, n))
    },
  }
}

const proxy = (mode, failures) => (machine) => ({
  args: [
    ...[`--proxy-mode=${mode}`, `--kubeconfig=${machine.directory}/kubeconfig`, '--hostname-override=edge-1', '--v=4'],
    ...[
      '--kube-api-content-type=application/json',
      '--iptables-sync-period=3s',
      '--iptables-localhost-nodeports=false',
    ],
    ...['max-per-core', 'tcp-timeout-established', 'tcp-timeout-close-wait'].map((name) => `--conntrack-${name}=0`),
  ],
  metrics: [
    10249,
    `kubeproxy_sync_proxy_rules_${failures}_failures_total`,
    'kubeproxy_sync_proxy_rules_last_timestamp_seconds',
  ],
  change: machine.addService,
  serves: async (n, timeoutMs) => !(await requestHttp(machine, { address: `10.96.4.${n}`, port: 80 }, timeoutMs)),
})

function ingress(machine) {
  const { directory, disk, files } = machine
  const data = { 'worker-processes': '1', 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }
  const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'shop', name: 'ingress' }, data }
  return {
    args: [
      ...ingressArgs(`${directory}/kubeconfig`, `${disk}/run`),
      ...[
        '--http-port=8000',
        '--https-port=8443',
        '--configmap=shop/ingress',
        '--update-status=false',
        `--nginx-binary=${files}/nginx`,
      ],
    ],
    metrics: [
      10254,
      'nginx_ingress_controller_errors',
      'nginx_ingress_controller_config_last_reload_successful_timestamp_seconds',
    ],
    // Each Ingress needs a reload, and the first has a name that nginx resolves.
    change(n) {
      const snippet = `location /assets { proxy_pass http://${n === 1 ? 'assets.example.test' : '10.244.1.5'}; }`
      const annotations = { 'nginx.ingress.kubernetes.io/server-snippet': snippet }
      const put = (ofClass, one) =>
        machine.put(settings, ofClass, { ...one, metadata: { ...one.metadata, annotations } })
      return ingressSubject({ ...machine, put }).addService(n)
    },
    serves: async (n, timeoutMs) =>
      !(await requestHttp(machine, { address: '127.0.0.1', port: 8000, host: `web-${n}.test` }, timeoutMs)),
  }
}

async function launch(create, commandOf, onTestFinished) {
  const machine = await createMachine()
  onTestFinished(machine.close)
  const subject = create(machine)
  const command = [...(await commandOf(machine)), ...subject.args]
  let [program, changes] = [undefined, 0]
  const within = (limitMs, condition) =>
    program.waitUntil(condition, limitMs).then(
      () => true,
      () => false,
    )
  const isApplied = () => subject.serves(changes, 500)
  const [port, counter, timestamp] = subject.metrics
  const metrics = async () => (await machine.get(`http://127.0.0.1:${port}/metrics`, '--max-time', '5')) ?? ''
  return {
    within,
    isApplied,
    log: machine.log,
    keepsServing: () => subject.serves(1, 20_000),
    failures: async () => metricSum(await metrics(), counter),
    isAhead: async () =>
      [...(await metrics()).matchAll(new RegExp(`^${timestamp}\\S* (.*)`, 'gm'))].some(
        ([, at]) => at > Date.now() / 1000 + 3000,
      ),
    stop: () => program.stop('SIGKILL'),
    async start() {
      await subject.change(++changes)
      program = machine.start(command)
      expect(await within(120_000, isApplied), program.output() + machine.log()).toBe(true)
    },
    /** Resolves to what ends the fault. */
    async changeDuring(fault) {
      const end = await machine.faults[fault](program.pid)
      await subject.change(++changes)
      return end
    },
  }
}

async function observe(original, fault) {
  const end = await original.changeDuring(fault)
  const seen = { applies: await original.within(4000, original.isApplied), serves: await original.keepsServing() }
  await end()
  const recovers = await original.within(10_000, original.isApplied)
  if (!recovers) await original.stop().then(original.start)
  return { ...seen, recovers }
}

const faults = [
  'a full disk',
  'a read-only disk',
  'no descriptors',
  'no fork',
  'killed children',
  'silent DNS',
  'a wrong file mode',
]

describe.skipIf(reason !== undefined)('on a machine that fails', () => {
  it.concurrent.for([
    ['coredns-ts', dns, 'coredns'],
    ['kube-proxy-ts with iptables', proxy('iptables', 'iptables_restore'), 'kube-proxy'],
    ['kube-proxy-ts with nftables', proxy('nftables', 'nftables_sync'), 'kube-proxy'],
    ['ingress-ts', ingress],
  ])(
    '%s keeps serving, says so, and recovers',
    { timeout: 600_000 },
    async ([name, create, upstream], { onTestFinished }) => {
      const ours = await launch(create, (machine) => machine.commandOf(name.split(' ')[0]), onTestFinished)
      const original = upstream && (await launch(create, () => [originalOf(upstream)], onTestFinished))
      const must = async (what, condition) =>
        expect(await ours.within(60_000, condition), `${what}\n${ours.log().slice(-3000)}`).toBe(true)
      await Promise.all([ours.start(), original?.start()])
      for (const fault of faults) {
        const seen = original && (await observe(original, fault))
        const [failures, { length }] = [await ours.failures(), ours.log()]
        const isCounted = async () => (await ours.failures()) > failures
        // Without descriptors nothing can be scraped.
        const saysSo =
          fault === 'no descriptors'
            ? () => /Restart failed|Failed to sync|sync failed|failed to push/.test(ours.log().slice(length))
            : isCounted
        const end = await ours.changeDuring(fault)
        await must(
          `applies or reports with ${fault}`,
          async () => (await ours.isApplied()) || (!seen?.applies && saysSo()),
        )
        const applies = await ours.isApplied()
        expect(await ours.keepsServing(), `serves with ${fault}`).toBe(true)
        await end()
        await must(`recovers from ${fault}`, ours.isApplied)
        expect(await ours.keepsServing(), `serves after ${fault}`).toBe(true)
        if (!applies) await must(`counts ${fault}`, isCounted)
        console.log(`${name}, ${fault}: ${applies ? 'applies' : 'reports'}; upstream: ${JSON.stringify(seen)}`)
      }
      if (name === 'ingress-ts') {
        // nginx retires its workers before it knows that it has no new ones, so nothing is served meanwhile.
        const end = await ours.changeDuring('no fork in nginx')
        await must('reports that nginx has no worker', () => ours.log().includes('nginx has no worker'))
        await end()
        await must('gets workers again', ours.isApplied)
      }
      // The time of a Go program cannot be set without setting that of the machine.
      await ours.changeDuring('a stepped clock')
      await must('follows a stepped clock', async () => (await ours.isApplied()) && ours.isAhead())
    },
  )
})
