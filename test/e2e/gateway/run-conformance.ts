// `--gateway`: runs the Gateway API conformance suite against the ingress chart. The suite reads the features to test
// from the status of the GatewayClass, so it checks exactly what the controller claims.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { cacheDirectory } from '../../../tools/image/cache.ts'
import { daemonImage, imageOf, testImage } from '../images/sources.ts'
import { gatewayTestPrograms, repository } from '../programs.ts'
import { type Outcome, say } from '../results.ts'
import type { Workstation } from '../workstation.ts'
import { reservedAddress, startLoadBalancer } from './load-balancer.ts'

const report = 'docs/compat/gateway-api-report.yaml'

/** Runs one test, or all of them and then rewrites the report. */
export async function* runGatewayConformance(shell: Workstation, test: string): AsyncGenerator<Outcome> {
  say('building the conformance suite and the images')
  const programs = await gatewayTestPrograms()
  await shell.cluster.loadImage(
    testImage('echo-basic', programs),
    ['v0.1.0', 'v0.2.0'].map((tag) => `registry.k8s.io/gateway-api/conformance/echo-basic:${tag}`),
  )
  await shell.cluster.loadImage(daemonImage('ingress-ts'), [imageOf('ingress-ts')])
  await shell.sh(`kubectl apply --server-side -f ${programs}/crds
    kubectl wait --for condition=Established crd --all
    helm uninstall gateway -n gateway --ignore-not-found --wait
    helm install gateway deploy/ingress-ts/chart -n gateway --create-namespace --wait -f manifests/ingress-values.yaml \\
      --set gatewayAPI.enabled=true,gatewayAPI.serviceType=LoadBalancer`)
  const [pod] = await shell.settledPods('-n gateway', imageOf('ingress-ts'))
  await shell.sh('kubectl wait --for condition=Accepted gatewayclass kubewire --timeout 2m')
  const stopLoadBalancer = await startLoadBalancer(shell, pod?.status?.hostIP ?? '')
  try {
    yield* runSuite(shell, join(programs, 'conformance'), test)
  } finally {
    await stopLoadBalancer()
  }
  // Fails if the controller restarted.
  await shell.settledPods('-n gateway', imageOf('ingress-ts'))
}

async function* runSuite(shell: Workstation, program: string, test: string): AsyncGenerator<Outcome> {
  const { version } = JSON.parse(readFileSync(join(repository, 'apps/ingress-ts/package.json'), 'utf8')) as {
    version: string
  }
  const flags = {
    'gateway-class': 'kubewire',
    'conformance-profiles': 'GATEWAY-HTTP,GATEWAY-GRPC,GATEWAY-TLS,GATEWAY-TCP,GATEWAY-UDP',
    'usable-address': reservedAddress,
    'unusable-address': '192.0.2.1',
    organization: 'kubewire',
    project: 'ingress-ts',
    version,
    // The suite requires both, and the project has no public address yet.
    url: 'https://kubewire.example',
    contact: 'https://kubewire.example',
    ...(test === '' ? { 'report-output': join(repository, report) } : { 'run-test': test }),
  }
  const [command = '', ...args] = [
    ...shell.cluster.outside,
    program,
    '-test.v',
    '-test.parallel=4',
    ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
  ]
  const log = join(cacheDirectory, 'gateway-conformance.log')
  writeFileSync(log, '')
  say(`running the suite; its log is ${log}`)
  const suite = spawn(command, args, { env: shell.environment, stdio: ['ignore', 'pipe', 'inherit'] })
  process.once('exit', () => suite.kill())
  const closed = once(suite, 'close')
  const outcomes = new Set<Outcome>()
  for await (const line of createInterface({ input: suite.stdout })) {
    appendFileSync(log, `${line}\n`)
    const [, result, name] = /^\s*--- (PASS|FAIL): TestConformance\/(\w+) /.exec(line) ?? []
    if (result === undefined) continue
    const outcome = result === 'PASS' ? 'passed' : 'failed'
    say(`${outcome} ${name}`)
    outcomes.add(outcome)
    yield outcome
  }
  const [status] = await closed
  if (status === 0 ? outcomes.size === 0 : !outcomes.has('failed'))
    throw new Error(`The suite ${status === 0 ? 'ran no test' : 'failed'}: see ${log}`)
}
