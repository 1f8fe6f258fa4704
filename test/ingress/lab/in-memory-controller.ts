// Runs the controller's pipeline and synchronizer in virtual time, for tests that also need another package.

import { keyOf, snapshotOf } from '@kubewire/kube-model'
import { gatewayKinds } from '@kubewire/kube-model/gateway'
import { Pipeline, Synchronizer } from '@kubewire/nginx-gen/internal'

export const controllerOptions = {
  configMap: 'shop/settings',
  routeData: true,
  gateway: { controllerName: 'kubewire/ingress-ts', shared: ['*'] },
}

const collectionNames = { ...gatewayKinds, Ingress: 'ingresses', ConfigMap: 'configMaps' }
const noGatewayObjects = Object.fromEntries(Object.values(gatewayKinds).map((name) => [name, snapshotOf([]).ingresses]))

/** `testConfig` stands for `nginx -t`. `replace` takes all objects of the cluster, and lets 20 seconds pass. */
export async function startController(objects, { extension, testConfig, options: moreOptions }) {
  let snapshot = { ...noGatewayObjects, ...snapshotOf(objects) }
  let nowMs = 0
  let wakeMs = 0
  // Like an informer's store, each collection always shows the current objects.
  const storeOf = (name) => ({
    get size() {
      return snapshot[name].size
    },
    get: (...key) => snapshot[name].get(...key),
    [Symbol.iterator]: () => snapshot[name][Symbol.iterator](),
  })
  const stores = Object.fromEntries(Object.keys(snapshot).map((name) => [name, storeOf(name)]))
  const view = {
    snapshot: () => stores,
    endpointSlicesOf: (service) => [...snapshot.endpointSlices].filter((slice) => keyOf(slice) === service),
    unfetchedSecrets: () => new Set(),
    resolve: () => [],
  }
  const host = { addresses: [], hasResolver: true, sessionsDirectory: '/run/sessions' }
  const options = { ...controllerOptions, ...moreOptions, host }
  const pipeline = new Pipeline(view, {
    options,
    paths: {},
    routes: 'data',
    filesDir: '/files',
    fallbackCertificate: 'PEM',
  })
  pipeline.configure({}, { extension })
  const controller = { pipeline, reports: [], isDiskFull: false, replace }
  const succeed = async () => {}
  const effects = {
    nowMs: () => nowMs,
    wakeAt: (atMs) => {
      wakeMs = atMs
    },
    test: async ({ text }) => {
      if (controller.isDiskFull) throw new Error('no space left on device')
      return testConfig(text)
    },
    report: (report) => controller.reports.push(report),
    waitForDependencies: async () => false,
    refusedPatterns: async () => new Map(),
    hasOldWorkers: () => false,
    afterUpdate: succeed,
    writeFiles: succeed,
    pushAll: succeed,
    pushChange: succeed,
    reload: succeed,
    amendReload: succeed,
  }
  const synchronizer = new Synchronizer(pipeline, effects, { reloadsPerSecond: 1, parallelTests: 2 })

  async function replace(next) {
    snapshot = { ...noGatewayObjects, ...snapshotOf(next) }
    for (const object of next)
      if (object.kind in collectionNames)
        pipeline.markChanged({ kind: collectionNames[object.kind], key: keyOf(object) })
    synchronizer.dispatch({ kind: 'changed' })
    for (const endMs = nowMs + 20_000; nowMs < endMs; nowMs += 250) {
      await new Promise(setImmediate)
      if (nowMs >= wakeMs) synchronizer.dispatch({ kind: 'elapsed' })
      synchronizer.tick()
    }
  }

  await replace(objects)
  return controller
}
