// The measurements of bench/ingress/deployments.ts, inside its network namespace. Prints rows as JSON.

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { createMemoryCgroup } from '../../../bench/dns/memory-cgroup.ts'
import { cpuPerRequest, roundedMedian, startBackend } from '../../../bench/ingress/peer-measures.ts'
import { makePair } from '../../deploy/canaries.ts'
import { addApplications, makeEdits, openWebSocket, ownSettings, prepareDeployments } from './deployments.ts'
import { exchange } from './gateways.ts'
import { ask, startLab, until } from './lab.ts'
import { addresses, ingress, service } from './objects.ts'

const [what, controllerFile, argument, chartText] = process.argv.slice(2)
const chart = chartText && JSON.parse(chartText)
const lab = await startLab(controllerFile, [], chart?.settings)
await lab.controller.stop()

/** Of the lab's flags, those stay that replace the Pod, and that turn on the Gateways and TCP ports which the edits need. */
function startAsChart() {
  const pair = makePair('webhook.test')
  for (const name of ['cert', 'key']) writeFileSync(`${lab.runDir}/${name}`, pair[name])
  const flags = chart.flags.map((flag) => flag.replace('/usr/local/certificates', lab.runDir))
  const needed = /^--(?:apiserver-host|run-directory|nginx-user|post-shutdown|tcp-services|[\w-]*gateway)/
  lab.apply(...chart.services)
  process.env['NODE_OPTIONS'] = chart.nodeOptions
  return lab.start(
    controllerFile,
    (word) => word === controllerFile || needed.test(word) || flags.includes(word),
    flags,
  )
}

async function measureSessions(limitMiB: number) {
  const cgroup = createMemoryCgroup(`kubewire-deployments-${process.pid}`, limitMiB)
  const members = cgroup.prefix.at(-1)
  const read = (...names) => readFileSync(names.map((name) => `${dirname(members)}/${name}`).find(existsSync), 'utf8')
  const sessions = []
  lab.controller = startAsChart()
  try {
    writeFileSync(members, String(lab.controller.pid))
    await prepareDeployments(lab)
    const { reloading, ending, stillOpen } = await makeEdits(lab, 300)
    const reloads = await addApplications(lab, 200)
    for (let at = 1; at <= 100; at++) {
      sessions.push(await openWebSocket())
      lab.configure({ 'keep-alive': String(100 + at) })
      await lab.synced()
    }
    const answers = await Promise.all(sessions.map(exchange))
    return {
      workers: lab.workerCount(),
      'of 25 edits, those that end a session': ending.length,
      'those that reload': reloading.length,
      'of 3 sessions, open five minutes later': stillOpen,
      'reloads for 200 applications': reloads,
      'after 100 reloads with a WebSocket each: still open': answers.filter((one) => one === 'victim').length,
      'the oldest of those is number': answers.indexOf('victim') + 1,
      'workers stopped': Number(/old_workers_stopped_total\{.*\} (\d+)/.exec(await lab.health('/metrics'))[1]),
      'limit, MiB': limitMiB,
      'peak, MiB': Math.round(Number(read('memory.peak', 'memory.max_usage_in_bytes')) / 2 ** 20),
      'OOM kills': Number(/oom_kill (\d+)/.exec(read('memory.events', 'memory.oom_control'))[1]),
    }
  } catch (error) {
    console.error(error, lab.controller.output().slice(-6000))
    throw error
  } finally {
    for (const socket of sessions) socket.destroy()
    await lab.controller.stop('SIGTERM', 60_000)
    cgroup.remove()
  }
}

/** All three run under load at the same time, so a busy machine slows them alike. */
async function measureCpu(releasedFile: string) {
  const backend = startBackend(lab.runDir, 8085)
  const annotations = { ...ownSettings(1), 'auth-url': `http://${addresses.victim}:8085/`, 'proxy-read-timeout': '77' }
  const { 'auth-url': _, ...withoutAuth } = annotations
  lab.configure({ 'disable-access-log': 'true' })
  lab.apply(
    ...service('victim', 'web', [addresses.victim], 8085),
    ingress('victim', 'all', annotations),
    ingress('victim', 'some', withoutAuth),
  )
  const forms = [
    [controllerFile, 'data'],
    [releasedFile, 'data'],
    [controllerFile, 'static'],
  ].map(([file, routes], at) => {
    const [port, runDir] = [7000 + 100 * at, `${lab.runDir}/form-${at}`]
    const ports = ['http', 'https', 'healthz', 'status', 'default-server', 'stream', 'profiler'].map(
      (name, offset) => `--${name}-port=${port + offset}`,
    )
    const flags = [...ports, `--run-directory=${runDir}`, `--routes=${routes}`, '--update-status=false']
    return { port, runDir, running: lab.start(file, (flag) => !/^--[\w-]*(gateway|metrics)/.test(flag), flags) }
  })
  const row = async (host: string) => {
    for (const { port } of forms) await until(() => ask({ port, headers: { host } }), '200 ok', 90_000)
    const measure = ({ port, runDir }) =>
      cpuPerRequest(Number(readFileSync(`${runDir}/nginx.pid`, 'utf8')), host, 2, port, ['Origin: https://ui1.test'])
    const rounds = []
    while (rounds.length < 21) rounds.push(await Promise.all(forms.map(measure)))
    const ratioTo = (at) => roundedMedian(rounds.map((one) => (100 * one[0]) / one[at])) / 100
    return {
      µs: roundedMedian(rounds.map(([ours]) => ours)),
      '÷ 5ae877ea': ratioTo(1).toFixed(2),
      '÷ server blocks': ratioTo(2).toFixed(2),
    }
  }
  try {
    return {
      plain: await row('shop.victim.test'),
      'allow list, CORS, timeout, rate limit, auth URL': await row('all.victim.test'),
      'the same without the auth URL': await row('some.victim.test'),
    }
  } finally {
    await Promise.all([backend, ...forms.map(({ running }) => running)].map((one) => one.stop()))
  }
}

console.log(
  JSON.stringify(await (what === 'cpu' ? measureCpu(argument) : measureSessions(Number(argument))).finally(lab.close)),
)
process.exit()
