// A cluster, a clock and an nginx for a synchronizer. Each call to nginx waits until the test lets it run.

import { setImmediate } from 'node:timers/promises'
import { keyOf, snapshotOf } from '@kubewire/kube-model'
import { gatewayKinds } from '@kubewire/kube-model/gateway'
import { readFrame } from '@kubewire/nginx-gen'
import { Pipeline, Synchronizer } from '@kubewire/nginx-gen/internal'

export const options = {
  watchWithoutClass: true,
  configMap: 'shop/settings',
  sslPassthrough: true,
  gateway: { controllerName: 'kubewire/ingress-ts', shared: ['*'] },
}
export const paths = { filesDir: '/files' }

const collections = {
  ...gatewayKinds,
  ...{ Ingress: 'ingresses', Service: 'services', Secret: 'secrets', ConfigMap: 'configMaps' },
  EndpointSlice: 'endpointSlices',
}
const noGatewayObjects = Object.fromEntries(Object.values(gatewayKinds).map((name) => [name, snapshotOf([]).ingresses]))
const serviceOf = ({ metadata }) => `${metadata.namespace}/${metadata.labels['kubernetes.io/service-name']}`

function rejectionOf(text: string) {
  const undefinedVariable = text.includes('map $host $tier') ? undefined : /\$tier/.exec(text)
  const [found] = /(?:proxy_read_timeout|client_body_timeout) (?:13|666)s/.exec(text) ?? undefinedVariable ?? []
  return found && { message: `${found} is rejected`, line: undefined }
}

export class Simulation {
  nginx: { text: string; data: Record<string, Record<string, string>> } | undefined
  /** What a real nginx would have answered wrongly. */
  readonly violations: string[] = []
  readonly calls: string[] = []
  pipeline: Pipeline
  synchronizer: Synchronizer
  #objects = new Map()
  #snapshot
  #waiting: { name: string; resolve: () => void }[] = []
  #fault: string | undefined
  #nowMs = 0
  #wakeMs = 0

  constructor(objects) {
    for (const one of objects) this.#objects.set(`${one.kind} ${keyOf(one)}`, one)
    this.#start()
  }

  objects = () => [...this.#objects.values()]
  hosts = () => Object.keys(this.nginx.data.routes).filter((key) => key.endsWith('.example.org'))

  snapshot() {
    this.#snapshot ??= { ...noGatewayObjects, ...snapshotOf(this.objects()) }
    return this.#snapshot
  }

  put(object) {
    this.#objects.set(`${object.kind} ${keyOf(object)}`, object)
    return this.#changed(object)
  }

  remove(object) {
    this.#objects.delete(`${object.kind} ${keyOf(object)}`)
    return this.#changed(object)
  }

  /** Lets some calls run, or time pass; false once nothing is left to do. */
  async run(calls: number) {
    for (let left = calls; left > 0; left--) {
      await setImmediate()
      const { phase } = this.synchronizer.state
      if (phase === 'idle') return false
      if (phase !== 'waiting') this.#waiting.shift()?.resolve()
      else {
        this.#nowMs = this.#wakeMs
        this.synchronizer.dispatch({ kind: 'elapsed' })
      }
    }
    return true
  }

  /** Lets the pushes run while any other call stays unanswered. */
  async runPushes() {
    for (;;) {
      await setImmediate()
      const at = this.#waiting.findIndex(({ name }) => name.startsWith('push'))
      if (at < 0) return
      this.#waiting.splice(at, 1)[0].resolve()
    }
  }

  async settled() {
    if (await this.run(2000)) throw new Error(`the sync does not end: ${this.calls.slice(-10)}`)
    return this
  }

  async suffer(fault: string) {
    if (fault === 'crash') {
      this.nginx = undefined
      this.synchronizer.dispatch({ kind: 'exited' })
    } else if (fault === 'restart') {
      void this.synchronizer.close()
      await setImmediate()
      this.#waiting = []
      this.#start()
    } else this.#fault = fault
  }

  #changed(object) {
    this.#snapshot = undefined
    const key = object.kind === 'EndpointSlice' ? serviceOf(object) : keyOf(object)
    if (this.pipeline.note({ kind: collections[object.kind], key })) this.synchronizer.dispatch({ kind: 'changed' })
    return this
  }

  #start() {
    const now = (name) => this.snapshot()[name]
    const live = (name) => ({
      get size() {
        return now(name).size
      },
      get: (...key) => now(name).get(...key),
      [Symbol.iterator]: () => now(name)[Symbol.iterator](),
    })
    const snapshot = Object.fromEntries(Object.keys(this.snapshot()).map((name) => [name, live(name)]))
    const view = {
      snapshot: () => snapshot,
      slicesOf: (service) => [...snapshot.endpointSlices].filter((slice) => serviceOf(slice) === service),
      unreadSecrets: () => new Set(),
      resolve: () => [],
    }
    this.pipeline = new Pipeline(view, { options, paths, routes: 'data', ...paths, fallbackCertificate: 'PEM' })
    const found = this.nginx && { config: this.nginx.text }
    this.synchronizer = new Synchronizer(this.pipeline, this.#port(), { reloadsPerSecond: 1, parallelTests: 2, found })
    this.synchronizer.dispatch({ kind: 'changed' })
  }

  async #call(name: string, effect, needsNginx = true) {
    await new Promise((resolve) => this.#waiting.push({ name, resolve }))
    const fault = this.#fault
    this.#fault = undefined
    this.calls.push(name)
    if (fault === 'fail-before' || (needsNginx && !this.nginx)) throw new Error(`${name} failed`)
    const result = effect()
    const loaded = readFrame(this.nginx?.text ?? '')?.classes ?? []
    // No server reads the table if a catch-all Ingress has every host of the Gateways.
    for (const [key, text] of Object.entries(loaded.length === 0 ? {} : this.nginx.data.routes))
      if ((text.match(/@class-[0-9a-f]+/g) ?? []).some((one) => !loaded.includes(one)))
        this.violations.push(`${name}: ${key} lacks its class`)
    if (fault === 'fail-after') throw new Error(`the answer to ${name} was lost`)
    return result
  }

  #port() {
    const sizes = (change) =>
      Object.entries(change).flatMap(([kind, part]) =>
        Object.keys(part).length ? `${kind}:${Object.keys(part).length}` : [],
      )
    return {
      nowMs: () => this.#nowMs,
      wakeAt: (atMs) => {
        this.#wakeMs = atMs
      },
      beforeUpdate: () => {},
      settle: async () => false,
      writeFiles: async () => {},
      hasOldWorkers: () => false,
      report: (report) => {
        if (report.kind === 'failed' && !/failed$|was lost$/.test(report.error.message))
          this.calls.push(report.error.stack)
      },
      takeOver: () => this.#call('take over', () => {}),
      test: ({ text }) => this.#call('test', () => rejectionOf(text), false),
      refusedPatterns: (patterns) =>
        this.#call(
          'compile',
          () => new Map(patterns.flatMap((one) => (one.includes('REJECTED') ? [[one, 'no']] : []))),
        ),
      pushAll: (data) => this.#call('push all', () => Object.assign(this.nginx.data, structuredClone(data))),
      pushChange: (change) =>
        this.#call(`push ${sizes(change)}`, () => {
          for (const [kind, part] of Object.entries(change))
            for (const [key, text] of Object.entries(part))
              if (text === null) delete this.nginx.data[kind][key]
              else this.nginx.data[kind][key] = text
        }),
      reload: ({ text, data }) =>
        this.#call(
          'reload',
          () => {
            if (rejectionOf(text)) this.violations.push('reloaded with a rejected configuration')
            const kept = this.nginx?.data ?? { backends: {}, servers: {}, certificates: {} }
            this.nginx = { text, data: { ...kept, routes: { ...data.routes } } }
          },
          false,
        ),
    }
  }
}
