// The part of `pnpm test:controllers` that runs inside the network namespace. Its argument is the `setup` of main.ts.

import assert from 'node:assert/strict'
import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makePair } from '../../../deploy/canaries.ts'
import { ingressArgs, ingressEnv } from '../../../harness/ingress-launch.ts'
import { mustRun, startProgram } from '../../../harness/process.ts'
import { configMap, gatewayApi, service } from '../objects.ts'
import { prepareCertificates } from './certificates.ts'
import { create, namespace, resource, send } from './cluster.ts'
import { prepareRollouts } from './rollouts.ts'
import { runStandIns } from './stand-ins.ts'

const { bin, kubectl, crdDirectories, controller, kubeconfig, only } = JSON.parse(process.argv[2])
const directory = mkdtempSync(join(tmpdir(), 'kwtest-controllers-'))
// nginx's workers run as another user.
chmodSync(directory, 0o755)
const pair = makePair('localhost')
const localhost = { ...pair, certFile: join(directory, 'localhost.crt'), keyFile: join(directory, 'localhost.key') }
writeFileSync(localhost.certFile, pair.cert)
writeFileSync(localhost.keyFile, pair.key)
const webhookPort = 9443
const programs = new Map()

function start(name, args, env = {}, program = join(bin, name)) {
  programs.set(name, startProgram({ program, args, env }))
  return programs.get(name)
}

async function installCrds() {
  const files = crdDirectories.flatMap((path) =>
    readdirSync(path)
      .filter((name) => /(?:\.io_\w+|-crd)\.yaml$/.test(name))
      .flatMap((name) => ['-f', join(path, name)]),
  )
  const common = ['--kubeconfig', kubeconfig, '--cache-dir', join(directory, 'kubectl')]
  const run = (...args) => mustRun({ program: kubectl, args: [...common, ...args], timeoutMs: 120_000 })
  await run('create', '--validate=false', ...files)
  await run('wait', '--for=condition=Established', 'crd', '--all')
}

async function startIngress() {
  const named = (apiVersion, kind, name, fields = {}) => ({ apiVersion, kind, metadata: { name }, ...fields })
  const settings = {
    'allow-snippet-annotations': 'true',
    'annotations-risk-level': 'Critical',
    'worker-processes': '1',
  }
  await create(
    named('v1', 'Namespace', namespace),
    named('networking.k8s.io/v1', 'IngressClass', 'nginx', { spec: { controller: 'k8s.io/ingress-nginx' } }),
    named(gatewayApi, 'GatewayClass', 'kubewire', { spec: { controllerName: 'kubewire/ingress-ts' } }),
    configMap(namespace, 'settings', settings),
    ...service(namespace, 'web', ['10.20.1.1']),
  )
  const args = [
    controller,
    ...ingressArgs(kubeconfig, join(directory, 'run')),
    `--configmap=${namespace}/settings`,
    '--enable-gateway-api',
    '--publish-status-address=192.0.2.1',
    `--validating-webhook=127.0.0.1:${webhookPort}`,
    `--validating-webhook-certificate=${localhost.certFile}`,
    `--validating-webhook-key=${localhost.keyFile}`,
  ]
  const ingress = start('ingress-ts', args, ingressEnv(namespace), process.execPath)
  await ingress.waitUntil(async () => (await send({ port: 10_254, path: '/healthz' })).status === 200, 60_000)
  const operations = ['CREATE', 'UPDATE']
  const webhook = {
    name: 'validate.nginx.ingress.kubernetes.io',
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    failurePolicy: 'Fail',
    timeoutSeconds: 30,
    rules: [
      { apiGroups: ['networking.k8s.io'], apiVersions: ['v1'], operations, resources: ['ingresses'] },
      { apiGroups: ['gateway.networking.k8s.io'], apiVersions: ['v1'], operations, resources: ['httproutes'] },
    ],
    clientConfig: { url: `https://localhost:${webhookPort}/networking/v1/ingresses`, caBundle: btoa(pair.cert) },
  }
  await create(
    named('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', 'ingress', { webhooks: [webhook] }),
  )
}

async function checkNoWarnings() {
  const events = (await resource('v1', 'Event').list()).filter(({ source }) => /nginx/.test(source?.component))
  assert.ok(events.length > 0, 'the controller has written no Event')
  const warnings = events.filter(({ type }) => type === 'Warning')
  assert.deepEqual(
    warnings.map(({ involvedObject, message }) => `${involvedObject.name}: ${message}`),
    [],
  )
}

/** Prints the result of a check, and resolves to whether it passed. */
async function report([title, check]) {
  try {
    await check()
    console.log(`ok    ${title}`)
    return true
  } catch (error) {
    console.log(`FAIL  ${title}\n${error.message.replaceAll(/^/gm, '      ')}`)
    return false
  }
}

await installCrds()
await startIngress()
void runStandIns(bin)
const halves = { certificates: prepareCertificates, rollouts: prepareRollouts }
const results = []
for (const half of only === undefined ? Object.keys(halves) : [only]) {
  const checks = await halves[half]({ directory, kubeconfig, localhost, start })
  results.push(...(await Promise.all(Object.entries(checks).map(report))))
}
results.push(await report(['the controller raises no Warning Event', checkNoWarnings]))
const hasPassed = results.every(Boolean)
for (const [name, program] of programs) {
  await program.stop()
  if (!hasPassed) writeFileSync(join(directory, `${name}.log`), program.output())
}
if (hasPassed) rmSync(directory, { recursive: true })
else console.log(`the logs are in ${directory}`)
process.exit(hasPassed ? 0 : 2)
