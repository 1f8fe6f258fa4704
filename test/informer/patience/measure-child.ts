// Inside a network namespace: starts a proxy behind a fault, and prints how long its first rules took.
// Arguments: the name of a case, and the proxy's command.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { node, service } from '@kubewire/kube-model/testing'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { trustingKubeconfig } from '../../harness/cluster-pki.ts'
import { mustRun, startProgram } from '../../harness/process.ts'
import { cases } from './cases.ts'
import { frontPort, startFaultyFront } from './faulty-front.ts'

const limitMs = 150_000
const clusterIP = '10.96.0.77'
const [name = '', program = '', ...words] = process.argv.slice(2)
const fault = cases[name] ?? {}

const api = await createMiniApiServer({ isPlainHttp: true })
api.apply(node('edge-1', ['192.0.2.1']))
api.apply(service('default/tea', { clusterIP, clusterIPs: [clusterIP] }))
const directory = mkdtempSync(join(tmpdir(), 'kwtest-patience-'))
const kubeconfig = join(directory, 'kubeconfig')
writeFileSync(kubeconfig, trustingKubeconfig(`https://api.invalid:${frontPort}`, api.adminToken))

let lists = 0
const firstList = new EventTarget()
await startFaultyFront(api.url, fault, () => {
  if (++lists === 1) firstList.dispatchEvent(new Event('list'))
})
const flags = [
  `--kubeconfig=${kubeconfig}`,
  '--proxy-mode=nftables',
  '--hostname-override=edge-1',
  // These would change settings of the whole machine.
  '--conntrack-max-per-core=0',
  '--conntrack-tcp-timeout-established=0',
  '--conntrack-tcp-timeout-close-wait=0',
  '--oom-score-adj=0',
]
const startMs = performance.now()
const proxy = startProgram({
  program,
  args: [...words, ...flags],
  env: { HTTPS_PROXY: undefined, https_proxy: undefined },
})
if (fault.pausesReaderMs)
  firstList.addEventListener('list', () => {
    process.kill(proxy.pid, 'SIGSTOP')
    setTimeout(() => process.kill(proxy.pid, 'SIGCONT'), fault.pausesReaderMs)
  })

let hasRules = false
while (!hasRules && proxy.isRunning() && performance.now() - startMs < limitMs) {
  await sleep(250)
  hasRules = (await mustRun({ program: 'nft', args: ['list', 'ruleset'] })).includes(clusterIP)
}
const seconds = (performance.now() - startMs) / 1000
console.log(JSON.stringify(hasRules ? { seconds, lists } : { lists, log: proxy.output().slice(-2000) }))
await proxy.stop('SIGKILL')
rmSync(directory, { recursive: true })
process.exit(0)
