// Argo Rollouts runs a canary through its weights, a promotion and an abort, while requests are running.

import assert from 'node:assert/strict'
import { ingress } from '../objects.ts'
import { create, namespace, resource, startTraffic, visit, waitFor } from './cluster.ts'

const rollouts = resource('argoproj.io/v1alpha1', 'Rollout')

/** Starts Argo Rollouts, and resolves to the checks by title. */
export async function prepareRollouts({ kubeconfig, start }) {
  const args = ['--kubeconfig', kubeconfig, '--leader-elect=false', '--healthzPort=18080', '--metricsPort=18090']
  start('rollouts-controller', args, { POD_NAMESPACE: namespace })
  return {
    'a Rollout shifts, promotes and aborts': async () => {
      const app = { name: 'alone', path: '/' }
      await deploy('alone', [app])
      await checkCycle(app, 'http://alone.test/')
    },
    'a Rollout shifts, promotes and aborts beside a second one on its Ingress': async () => {
      const store = { name: 'store', path: '/', strategy: { dynamicStableScale: true } }
      await deploy('pair', [store, { name: 'api', path: '/api' }])
      await release('api', 'v2')
      await waitForShare('http://pair.test/api', 'api-v2', 0.2)
      await withoutFailures('http://pair.test/api', () => checkCycle(store, 'http://pair.test/'))
      await waitForShare('http://pair.test/api', 'api-v2', 0.2)
    },
  }
}

/** Creates one Ingress with a path and a Rollout for each application, and waits until all serve their v1. */
async function deploy(name, apps) {
  const host = `${name}.test`
  const pathOf = (app) =>
    ingress(namespace, name, {}, { service: app.name, paths: [app.path] }).spec.rules[0].http.paths
  await create(
    ...apps.flatMap((app) => [selecting(app.name, app.name), selecting(`${app.name}-next`, app.name)]),
    { ...ingress(namespace, name), spec: { rules: [{ host, http: { paths: apps.flatMap(pathOf) } }] } },
    ...apps.map((app) => rollout(app, name)),
  )
  for (const app of apps) {
    await waitForHealthy(app.name)
    await waitForShare(`http://${host}${app.path}`, `${app.name}-v1`, 1)
  }
}

function selecting(name, app) {
  const spec = { selector: { app }, ports: [{ name: 'web', port: 80, targetPort: 8080 }] }
  return { apiVersion: 'v1', kind: 'Service', metadata: { namespace, name }, spec }
}

const podSpec = (name, version) => ({ containers: [{ name: 'app', image: `${name}-${version}` }] })

function rollout({ name, strategy = {} }, stableIngress) {
  const canary = {
    stableService: name,
    canaryService: `${name}-next`,
    trafficRouting: { nginx: { stableIngress } },
    steps: [{ setWeight: 20 }, { pause: {} }, { setWeight: 60 }, { pause: {} }],
    ...strategy,
  }
  const labels = { app: name }
  const template = { metadata: { labels }, spec: podSpec(name, 'v1') }
  const spec = { replicas: 2, selector: { matchLabels: labels }, template, strategy: { canary } }
  return { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', metadata: { namespace, name }, spec }
}

const release = (name, version) => rollouts.patch(name, { spec: { template: { spec: podSpec(name, version) } } })

function waitForStatus(name, what, accepts) {
  return waitFor(`Rollout ${name} to be ${what}`, async () => (await rollouts.get(name)).status ?? {}, accepts)
}

const waitForHealthy = (name) =>
  waitForStatus(
    name,
    'healthy',
    ({ phase, stableRS, currentPodHash }) => phase === 'Healthy' && stableRS === currentPodHash,
  )

async function promote(name, step) {
  await waitForStatus(name, 'paused', ({ phase, currentStepIndex }) => phase === 'Paused' && currentStepIndex === step)
  await rollouts.patchStatus(name, { pauseConditions: null })
}

function checkCycle({ name }, url) {
  return withoutFailures(url, async () => {
    await release(name, 'v2')
    await waitForShare(url, `${name}-v2`, 0.2)
    await promote(name, 1)
    await waitForShare(url, `${name}-v2`, 0.6)
    await promote(name, 3)
    await waitForHealthy(name)
    await waitForShare(url, `${name}-v2`, 1)
    await release(name, 'v3')
    await waitForShare(url, `${name}-v3`, 0.2)
    await rollouts.patchStatus(name, { abort: true })
    await waitForStatus(
      name,
      'aborted',
      ({ phase, canary }) => phase === 'Degraded' && canary.weights?.canary.weight === 0,
    )
    await waitForShare(url, `${name}-v2`, 1)
  })
}

async function withoutFailures(url, action) {
  const traffic = startTraffic([url], ({ status }) => status)
  try {
    await action()
  } finally {
    await traffic.stop()
  }
  assert.deepEqual(await traffic.stop(), { [url]: [200] })
}

const sampleSize = 200

/** Waits until this share of the requests reaches an image, within three standard deviations. */
function waitForShare(url, image, share) {
  const measure = async () => {
    let count = 0
    for (let sent = 0; sent < sampleSize; sent++) if ((await visit(url)).text.startsWith(`${image} `)) count++
    return count / sampleSize
  }
  const tolerance = 3 * Math.sqrt((share * (1 - share)) / sampleSize)
  return waitFor(`${image} to get ${share} of ${url}`, measure, (found) => Math.abs(found - share) <= tolerance)
}
