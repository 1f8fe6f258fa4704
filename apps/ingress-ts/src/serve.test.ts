// Tests the whole controller against a fake API server. A shell script acts as nginx's master, and this process as its
// worker.

import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { createServer, get } from 'node:http'
import { request as requestTls } from 'node:https'
import { syncBuiltinESMExports } from 'node:module'
import { connect } from 'node:net'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { json, text } from 'node:stream/consumers'
import timersPromises from 'node:timers/promises'
import { parseFlags, systemClock } from '@kubewire/daemon-kit'
import { scriptedSource } from '@kubewire/informer/testing'
import {
  endpointSlice,
  gateway,
  gatewayObject,
  httpRoute,
  ingress,
  pod,
  ruleTo,
  service,
} from '@kubewire/kube-model/testing'
import { ingressFlags } from '@kubewire/nginx-gen/internal'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createFakeCertificate } from './certificates/fake-certificate.ts'
import { withoutConfigId } from './nginx/config-id.ts'
import { killProcessGroup, waitForExit } from './nginx/nginx-proc.ts'
import { findRunningNginx } from './nginx/running-nginx.ts'
import { serve } from './serve.ts'

// These ports are below the ephemeral range.
const [healthPort, otherPort] = [0, 1].map((at) => 21_000 + (process.pid % 500) * 2 + at)
const eventually = (read) => expect.poll(read, { timeout: 60_000, interval: 20 })
const [cert, key] = (await createFakeCertificate(Date.now())).split(/(?=-----BEGIN)/)
const backend = { service: { name: 'tea', port: { number: 80 } } }
const front = (key, host, path = '/') =>
  ingress(key, { rules: [{ host, http: { paths: [{ path, pathType: 'Prefix', backend }] } }] })
const configMap = (name, data) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'edge', name }, data })

async function listen(handler, ...where) {
  const server = createServer(handler)
  await once(server.listen(...where), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return server.address().port
}

/** Starts a fake API server that serves the objects passed to `put`. Writes are recorded but not applied. */
async function startApi() {
  const [sources, reads, writes] = [{}, [], []]
  const source = (plural) => (sources[plural] ??= scriptedSource())
  const put = (...objects) => {
    for (const one of objects) source(`${one.kind.toLowerCase().replace(/s$/, 'se')}s`).add(one)
  }
  const answer = async (request, response) => {
    const { pathname: path, searchParams: query } = new URL(request.url, 'http://api')
    if (request.method !== 'GET') {
      const body = await json(request)
      writes.push({ line: `${request.method} ${path}`, body })
      return body
    }
    reads.push(path)
    const [, namespace, plural, name] = /\/v1(?:\/namespaces\/([^/]+))?\/(\w+)(?:\/(.+))?$/.exec(path) ?? []
    if (!plural) return { resources: ['GatewayClass', 'Gateway', 'HTTPRoute'].map((kind) => ({ kind })) }
    const { objects, version } = source(plural)
    if (name) return objects.get(namespace ? `${namespace}/${name}` : name) ?? { kind: 'Status', code: 404 }
    const { signal } = new AbortController()
    if (!query.has('watch')) {
      const { items } = await source(plural).list({}, signal)
      return { metadata: { resourceVersion: String(version || 1) }, items }
    }
    const frames = await source(plural).watch(Object.fromEntries(query), signal)
    response.flushHeaders()
    const partial = plural === 'secrets' && { apiVersion: 'meta.k8s.io/v1', kind: 'PartialObjectMetadata' }
    for await (const { type, object } of frames)
      response.write(`${JSON.stringify({ type, object: { ...object, ...partial } })}\n`)
  }
  const port = await listen(
    async (request, response) => {
      response.setHeader('content-type', 'application/json')
      const body = await answer(request, response).catch(({ status }) => ({ kind: 'Status', ...status }))
      response.writeHead(body.code ?? 200).end(JSON.stringify(body))
    },
    0,
    '127.0.0.1',
  )
  put(
    pod('edge/edge-0', []),
    service('shop/tea'),
    endpointSlice('shop/tea', ['10.244.1.5']),
    front('shop/front', 'tea.test'),
  )
  const written = (pattern) => writes.filter(({ line }) => pattern.test(line)).map(({ body }) => body)
  return { port, put, source, reads, written }
}

const binary = `#!/bin/bash
[ "$1" = -v ] && exit
if [ "$1" = -t ]; then ! grep -qE 'rejected.test|listen 6666' "$6"; exit; fi
exec -a "nginx: master process $2" bash "$0.master" "$2" "\${0%/*}"`
const master = `trap '' HUP
sleep 300 &
trap 'kill $!; echo "\${1##*/}" >> "$2/quit"; exit' QUIT
echo $$ > "$1/nginx.pid"
echo $$ >> "$2/masters"
for name in control id; do ln -s "$2/\${1##*/}.sock" "$1/control/$name.sock"; done
wait`

async function createWorld() {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-'))
  const at = (name) => join(directory, name)
  const read = (name) => (existsSync(at(name)) ? readFileSync(at(name), 'utf8') : '')
  const lines = (name) => read(name).split('\n').filter(Boolean)
  chmodSync(directory, 0o755)
  writeFileSync(at('nginx'), binary, { mode: 0o755 })
  writeFileSync(at('nginx.master'), master)
  onTestFinished(() => {
    vi.restoreAllMocks()
    syncBuiltinESMExports()
    rmSync(directory, { recursive: true })
  })
  const worker = { owner: 0, ownerStatus: 200, pushed: '', probe: 200, pushStatus: 201 }
  const idOf = (name) => `configuration-${withoutConfigId(read(`${name}/nginx.conf`)).id}`
  const answer = ({ method, url, headers }, body) => {
    if (url === '/') return [200, idOf('run')]
    if (headers.authorization !== `Bearer ${read('run/control/token')}`) return [401, '']
    if (url === '/owner') return method === 'POST' ? [201, ++worker.owner] : [worker.ownerStatus, worker.owner]
    if (url === '/is-dynamic-lb-initialized') return [worker.probe, '']
    if (!url.startsWith('/configuration')) return [200, '{}']
    if (worker.pushStatus === 201) worker.pushed += body
    return [worker.pushStatus, '']
  }
  await listen(async (request, response) => {
    const [status, body] = answer(request, await text(request))
    response.writeHead(status).end(String(body))
  }, at('run.sock'))
  await listen((_, response) => response.end(idOf('run/streams')), at('streams.sock'))
  const api = await startApi()

  function launch(more = {}, env = { POD_NAME: 'edge-0', POD_NAMESPACE: 'edge' }) {
    const ports = ['http', 'https', 'default-server', 'status', 'stream', 'profiler']
    const flags = {
      ...parseFlags(ingressFlags, [], { dialect: 'pflag' }).values,
      ...Object.fromEntries(ports.map((name) => [`${name}-port`, 0])),
      'apiserver-host': `http://127.0.0.1:${api.port}`,
      'healthz-host': '127.0.0.1',
      'healthz-port': healthPort,
      'run-directory': at('run'),
      'nginx-binary': at('nginx'),
      'nginx-modules-directory': directory,
      'nginx-user': userInfo().username,
      'watch-ingress-without-class': true,
      'publish-status-address': '192.0.2.9',
      'election-id': 'leader',
      'election-ttl': 600_000,
      'post-shutdown-grace-period': 0,
      'sync-rate-limit': 1000,
      ...more,
    }
    const signals = new EventEmitter()
    vi.spyOn(process, 'on').mockImplementation((name, listener) => signals.on(name, listener))
    const log = { debug() {}, info() {}, warn() {}, error: vi.fn() }
    const ended = serve(flags, env, log)
    const stop = () => {
      signals.emit('SIGTERM', 'SIGTERM')
      return ended
    }
    onTestFinished(stop)
    const page = (path, host = '127.0.0.1') =>
      once(get({ host, port: flags['healthz-port'], path, agent: false }), 'response').then(
        async ([response]) => `${response.statusCode} ${await text(response)}`,
        ({ code }) => code,
      )
    const progress = async () => JSON.parse((await page('/syncz')).slice(4))
    return { ended, stop, page, syncProgress: progress, log, health: () => page('/healthz') }
  }

  async function start(more) {
    const controller = launch(more)
    await eventually(controller.health).toBe('200 ok')
    return controller
  }
  const warnings = () => api.written(/events$/).flatMap(({ type, reason }) => (type === 'Warning' ? reason : []))
  return { api, worker, at, read, lines, launch, start, warnings }
}

it('exits with 1 if a port is in use, POD_NAME is unset, or a Service or file named by a flag is missing', async () => {
  const { api, at, launch, lines } = await createWorld()
  for (const [flags, env, message] of [
    [{ 'http-port': api.port }, undefined, 'already in use'],
    [{}, {}, 'POD_NAME'],
    [{ 'publish-service': 'edge/none' }, undefined, 'does not exist'],
    [{ extension: at('none.mjs') }, undefined, 'cannot be used'],
  ]) {
    const { ended, log } = launch(flags, env)
    expect([await ended, log.error.mock.calls]).toEqual([1, [[expect.stringContaining(message)]]])
  }
  expect(lines('masters')).toEqual([])
})

it('does not start nginx before the caches are synced, and reads only the watched namespace', async () => {
  const { api, launch, lines } = await createWorld()
  api.put({ kind: 'Namespace', metadata: { name: 'shop' } })
  api.source('endpointslices').refuse('watch', { code: 500 })
  for (const verb of ['list', 'watch']) api.source('ingresses').stall(verb)
  const { health, stop } = launch({ 'watch-namespace': 'shop' })
  await eventually(health).toMatch(/^500 .*not running/)
  // Wait for a failed watch to be retried, which leaves enough time for a premature start to happen.
  await eventually(() => api.source('endpointslices').openWatches).toBe(1)
  expect([await stop(), lines('masters')]).toEqual([0, []])
  expect(api.reads.filter((path) => /v1\/(?:secrets|ingresses|services|configmaps)/.test(path))).toEqual([])
})

it('pushes endpoint changes, recovers from an nginx crash and a rejected push, and is healthy only while nginx can serve', async () => {
  const { api, worker, start, at, read, warnings } = await createWorld()
  const { health, page, syncProgress: progress } = await start()
  expect([worker.pushed, await page('/healthz', '127.0.0.2')]).toEqual([
    expect.stringContaining('10.244.1.5'),
    'ECONNREFUSED',
  ])
  api.put(endpointSlice('shop/tea', ['10.244.1.6']))
  await eventually(() => worker.pushed).toContain('10.244.1.6')
  await eventually(progress).toMatchObject({ reloads: 1, versions: { endpointslices: '2' } })
  for (const [probe, answer] of [
    [507, /^500 .*no free connection/],
    [500, /^500 .*not started/],
    [200, /^200/],
  ]) {
    worker.probe = probe
    expect(await health()).toMatch(answer)
  }

  // The socket's directory is private, because the output of dbg can contain private keys.
  expect(statSync(at('run/debug')).mode & 0o777).toBe(0o700)
  expect(await text(connect(at('run/debug/dbg.sock')).end('backends list\n'))).toMatch(/^0.*shop-tea-80/s)

  rmSync(at('run/logs/stdout'))
  worker.pushed = ''
  const crashed = read('run/nginx.pid')
  killProcessGroup(Number(crashed))
  await eventually(() => worker.pushed).toContain('10.244.1.6')
  expect(read('run/nginx.pid')).not.toBe(crashed)
  expect(lstatSync(at('run/logs/stdout')).isSymbolicLink()).toBe(true)

  const timers = vi.spyOn(globalThis, 'setTimeout')
  worker.pushStatus = 507
  api.put(endpointSlice('shop/tea', ['10.244.1.7']))
  await eventually(warnings).toContain('PushFailed')
  await eventually(() => page('/metrics')).toMatch(/data_push_failing{.*backends.*} 1/)
  worker.pushStatus = 201
  for (const [retry, delayMs] of [...timers.mock.calls]) if (delayMs === 5000) retry()
  await eventually(() => page('/metrics')).toMatch(/data_push_failing{.*backends.*} 0/)
  expect(worker.pushed).toContain('10.244.1.7')
})

it('quarantines an Ingress that nginx rejects, and serves it once it is fixed', async () => {
  const { api, start, read, warnings } = await createWorld()
  const { page, syncProgress: progress } = await start({ dynamic: false })
  api.put(front('lab/new', 'rejected.test'))
  await eventually(warnings).toEqual(expect.arrayContaining(['RELOAD', 'Quarantined']))
  expect([(await progress()).quarantined, read('run/nginx.conf').includes('rejected.test')]).toEqual([
    ['lab/new'],
    false,
  ])
  expect(await page('/metrics')).toMatch(/quarantined_ingress{.*ingress="new".*} 1/)
  expect(await page('/metrics')).toMatch(/controller_errors{.*} [1-9]/)
  expect(api.written(/new\/status/)).toEqual([])
  api.put(front('lab/new', 'repaired.test'))
  await eventually(() => api.written(/new\/status/).length).toBe(1)
  expect(read('run/nginx.conf')).toContain('repaired.test')
  expect(await page('/metrics')).toMatch(/last_reload_successful{.*} 1/)
  expect(await page('/metrics')).toMatch(/controller_old_workers{.*} 0/)
})

it('reports a configuration that it cannot write, and pushes endpoints meanwhile', async () => {
  const { api, worker, start, at, warnings } = await createWorld()
  const { page } = await start({ configmap: 'edge/settings' })
  mkdirSync(at('run/control/routes'))
  api.put(configMap('settings', { 'keep-alive': '70' }))
  await eventually(warnings).toContain('RELOAD')
  api.put(endpointSlice('shop/tea', ['10.244.1.6']))
  await eventually(() => worker.pushed).toContain('10.244.1.6')
  expect(await page('/metrics')).toMatch(/last_reload_successful{.*} 0/)
  rmSync(at('run/control/routes'), { recursive: true })
  await eventually(() => page('/metrics')).toMatch(/last_reload_successful{.*} 1/)
})

it('fails /healthz during the shutdown grace period, then stops both nginx instances, and waits again before exiting', async () => {
  const { api, start, lines } = await createWorld()
  api.put(configMap('tcp', { 5432: 'shop/tea:80' }))
  const { health, stop } = await start({
    'tcp-services-configmap': 'edge/tcp',
    'shutdown-grace-period': 71,
    'post-shutdown-grace-period': 72,
  })
  const [{ sleep }, seen] = [systemClock, {}]
  vi.spyOn(systemClock, 'sleep').mockImplementation(async (ms, signal) => {
    if (ms !== 71_000 && ms !== 72_000) return sleep(ms, signal)
    seen[ms] = [await health(), ...lines('quit').sort()]
  })
  const timers = vi.spyOn(globalThis, 'setTimeout')
  expect(await stop()).toBe(0)
  expect(seen).toEqual({
    71000: [expect.stringMatching(/^500 .*shutting down/)],
    72000: ['ECONNREFUSED', 'run', 'streams'],
  })
  // The timeouts for nginx to finish its sessions, and for each shutdown step.
  expect(timers.mock.calls.map(([, ms]) => ms)).toEqual(expect.arrayContaining([240_000, 300_000]))
})

it('leaves both nginx instances running at shutdown if another controller has taken them over', async () => {
  const { api, start, lines, worker } = await createWorld()
  const flags = { 'tcp-services-configmap': 'edge/tcp' }
  api.put(configMap('tcp', { 5432: 'shop/tea:80' }))
  // Disable the one-second timeout of the ownership check, which could expire on a busy machine.
  vi.spyOn(timersPromises, 'setTimeout').mockReturnValue(new Promise(() => {}))
  syncBuiltinESMExports()
  const first = await start(flags)
  // A port that is in use does not stop the second controller, because the port check is skipped on a takeover.
  const second = await start({ ...flags, 'healthz-port': otherPort, 'profiler-port': api.port })
  api.put(configMap('tcp', { 5433: 'shop/tea:80' }))
  await eventually(() => first.log.error.mock.calls).toContainEqual([
    expect.stringContaining('streams'),
    { error: 'another controller has taken over' },
  ])
  await first.stop()
  expect([worker.owner, lines('masters').length, lines('quit'), await second.health()]).toEqual([2, 2, [], '200 ok'])
  await second.stop()
  expect(lines('quit').sort()).toEqual(['run', 'streams'])
})

it('stops nginx at shutdown if the ownership check fails', async () => {
  const { start, worker, lines } = await createWorld()
  const { stop } = await start()
  worker.ownerStatus = 500
  expect([await stop(), lines('quit')]).toEqual([0, ['run']])
})

it('kills a leftover nginx that is shutting down, and starts a new one', async () => {
  const { start, at, lines } = await createWorld()
  const script = `(exec -a 'nginx: worker process is shutting down' sleep 300) & exec -a "nginx: master process $0" sleep 300`
  const earlier = spawn('bash', ['-c', script, at('run')], { detached: true, stdio: 'ignore' })
  const exited = once(earlier, 'exit')
  onTestFinished(() => killProcessGroup(earlier.pid))
  mkdirSync(at('run'))
  writeFileSync(at('run/nginx.pid'), String(earlier.pid))
  await eventually(() => findRunningNginx(at('run'))).toMatchObject({ isQuitting: true })
  await start()
  expect([await exited, lines('masters').length]).toEqual([[null, 'SIGKILL'], 1])
})

it('pushes the TLS certificate before it is healthy, and applies a changed basic auth Secret', async () => {
  const { api, worker, start, at, read } = await createWorld()
  const secret = (name, data) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'shop', name }, data })
  const passwords = () =>
    readdirSync(at('run/files'))
      .map((name) => read(`run/files/${name}`))
      .join()
  const annotations = {
    'nginx.ingress.kubernetes.io/auth-type': 'basic',
    'nginx.ingress.kubernetes.io/auth-secret': 'users',
  }
  const spec = { ...front('shop/safe', 'ingress.local').spec, tls: [{ hosts: ['ingress.local'], secretName: 'tls' }] }
  api.put(
    secret('tls', { 'tls.crt': btoa(cert), 'tls.key': btoa(key) }),
    secret('users', { auth: btoa('ann:{PLAIN}a') }),
    ingress('shop/safe', spec, annotations),
  )
  const intervals = vi.spyOn(globalThis, 'setInterval')
  const { page } = await start()
  expect([worker.pushed, passwords()]).toEqual([
    expect.stringContaining(key.split('\n')[3]),
    expect.stringContaining('ann:'),
  ])
  expect(await page('/metrics')).toMatch(/ssl_expire_time_seconds{.*secret_name="tls"/)
  // Sweeps must keep the Secrets that are referenced.
  const [sweep] = intervals.mock.calls.find(([, ms]) => ms === 300_000)
  for (let round = 0; round < 2; round++) sweep()
  api.put(secret('users', { auth: btoa('bob:{PLAIN}b') }))
  await eventually(passwords).toContain('bob:')
})

it('does not report Secrets as applied while a newly referenced one is being read', async () => {
  const { api, start, worker } = await createWorld()
  const data = { 'tls.crt': btoa(cert), 'tls.key': btoa(key) }
  api.put({ apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'shop', name: 'tls' }, data })
  const { syncProgress } = await start()
  const hasApplied = async (plural) => (await syncProgress()).versions[plural] === String(api.source(plural).version)
  await eventually(() => hasApplied('secrets')).toBe(true)
  const { objects } = api.source('secrets')
  const stored = objects.get('shop/tls')
  let answer = (_secret) => {}
  vi.spyOn(objects, 'get').mockReturnValueOnce(new Promise((resolve) => (answer = resolve)))
  const tls = [{ hosts: ['ingress.local'], secretName: 'tls' }]
  api.put(ingress('shop/safe', { ...front('shop/safe', 'ingress.local').spec, tls }))
  await eventually(() => hasApplied('ingresses')).toBe(true)
  expect(await hasApplied('secrets')).toBe(false)
  answer(stored)
  await eventually(() => hasApplied('secrets')).toBe(true)
  expect(worker.pushed).toContain(cert.split('\n')[1])
})

it('restarts a crashed TCP/UDP nginx, and reports a stream that nginx rejects', async () => {
  const { api, start, at, read, lines, warnings } = await createWorld()
  writeFileSync(at('ngx_stream_js_module.so'), '')
  api.put(configMap('tcp', { 5432: 'shop/tea:80' }))
  const { health, page, syncProgress: progress } = await start({ 'tcp-services-configmap': 'edge/tcp' })
  const modeOf = (name) => statSync(at(`run/streams/${name}`)).mode & 0o777
  expect(['.', 'control', 'tables', 'tables/tcp-5432'].map(modeOf)).toEqual([0o755, 0o700, 0o755, 0o644])
  const crashed = Number(read('run/streams/nginx.pid'))
  rmSync(at('run/logs/stdout'))
  killProcessGroup(crashed)
  await waitForExit(crashed)
  await eventually(async () => [lines('masters').length, await health()]).toEqual([3, '200 ok'])
  expect(lstatSync(at('run/logs/stdout')).isSymbolicLink()).toBe(true)
  await eventually(progress).toMatchObject({ versions: { configmaps: '1' } })
  api.put(configMap('tcp', { 6666: 'shop/tea:80' }))
  await eventually(warnings).toContain('RELOAD')
  expect(await page('/metrics')).toMatch(/controller_errors{.*} [1-9]/)
  expect(await progress()).toMatchObject({ streams: { isSettled: false }, versions: { configmaps: '1' } })
  api.put(front('shop/more', 'more.test'))
  await eventually(() => api.written(/more\/status/).length).toBe(1)
  expect(await page('/metrics')).toMatch(/last_reload_successful{.*} 0/)
  api.put(configMap('tcp', { 5433: 'shop/tea:80' }))
  await eventually(progress).toMatchObject({ streams: { isSettled: true }, versions: { configmaps: '3' } })
})

it('applies --sync-rate-limit to both nginx instances, and a delayed reload does not block shutdown', async () => {
  const { api, start, read } = await createWorld()
  api.put(configMap('tcp', { 5432: 'shop/tea:80' }))
  const { stop } = await start({ 'tcp-services-configmap': 'edge/tcp', 'sync-rate-limit': 0.00001, dynamic: false })
  const timers = vi.spyOn(globalThis, 'setTimeout')
  for (const change of [configMap('tcp', { 5433: 'shop/tea:80' }), front('shop/new', 'new.test')]) {
    timers.mockClear()
    api.put(change)
    await eventually(() => Math.max(...timers.mock.calls.map(([, ms = 0]) => ms))).toBeGreaterThan(99_000_000)
  }
  expect(await stop()).toBe(0)
  expect(read('run/nginx.conf') + read('run/streams/nginx.conf')).not.toMatch(/listen 5433|new.test/)
})

const gatewayFlags = {
  'enable-gateway-api': true,
  'gateway-controller-name': 'example.org/edge',
  'gateway-service-type': 'LoadBalancer',
  'host-ownership': true,
}
const gatewayObjects = [
  gatewayObject('GatewayClass', 'kubewire', { controllerName: 'example.org/edge' }),
  gateway('shop/edge'),
  httpRoute('shop/route', [ruleTo('tea')]),
]

it('writes statuses, finalizers and the port and host owner ConfigMaps as the leader, and cleans up as the last replica', async () => {
  const { api, start } = await createWorld()
  api.put(...gatewayObjects)
  const { page, stop, syncProgress: progress } = await start(gatewayFlags)
  for (const path of [/front\/status/, /route\/status/, /edge\/status/, /PATCH .*kubewire$/])
    await eventually(() => api.written(path)).not.toEqual([])
  await eventually(() => api.written(/edge\/configmaps/).map(({ metadata }) => metadata.name)).toEqual(
    expect.arrayContaining(['leader-gateway-ports', 'leader-host-owners']),
  )
  expect(api.written(/edge\/leases/)[0]).toMatchObject({
    metadata: { name: 'leader' },
    spec: { holderIdentity: 'edge-0', leaseDurationSeconds: 600 },
  })
  expect(await page('/metrics')).toMatch(/leader_election_status{.*} 1/)
  const [{ status }] = api.written(/front\/status/)
  expect(status.loadBalancer.ingress).toEqual([{ ip: '192.0.2.9' }])
  api.put({ ...front('shop/front', 'tea.test'), status })
  await eventually(progress).toMatchObject({ versions: { ingresses: '2' } })
  // Apply the recorded patch to the GatewayClass. The next status write shows that the writer has seen it.
  const [{ metadata }] = api.written(/PATCH .*kubewire$/)
  api.put({ ...gatewayObjects[0], metadata: { ...metadata, name: 'kubewire', generation: 2 } })
  await eventually(() => api.written(/kubewire\/status/).at(-1).metadata.generation).toBe(2)
  await stop()
  expect(api.written(/PATCH .*kubewire$/).at(-1).metadata.finalizers).toEqual([])
  expect(api.written(/front\/status/).at(-1).status.loadBalancer.ingress).toEqual([])
})

it('writes only Events while another replica holds the Lease', async () => {
  const { api, start } = await createWorld()
  const spec = { holderIdentity: 'edge-1', leaseDurationSeconds: 3600, renewTime: new Date().toISOString() }
  api.put(...gatewayObjects, { kind: 'Lease', metadata: { namespace: 'edge', name: 'leader' }, spec })
  const { stop } = await start({ ...gatewayFlags, 'election-ttl': 1000 })
  api.reads.length = 0
  await eventually(() => api.reads.filter((path) => path.includes('leases')).length).toBeGreaterThan(1)
  await stop()
  expect(api.written(/(?<!events)$/)).toEqual([])
})

/** Sends an object to the webhook. Returns `allowed`, or why it is rejected. */
async function review(object) {
  object.metadata.uid = randomUUID()
  const kind = { group: object.apiVersion.split('/')[0], kind: object.kind }
  const request = requestTls({
    host: '127.0.0.1',
    port: otherPort,
    method: 'POST',
    rejectUnauthorized: false,
    agent: false,
  })
  const [response] = await once(request.end(JSON.stringify({ request: { uid: '1', kind, object } })), 'response')
  const { allowed, status } = (await json(response)).response
  return allowed ? 'allowed' : status.message
}

it("validates an extension's annotation in the admission webhook, by the extension's current version", async () => {
  const { start, at } = await createWorld()
  // The directive stands for one of a third-party module, which the webhook does not know.
  const extend = (offices) =>
    writeFileSync(
      at('extension.mjs'),
      `export default ({ at, directive, values }) => {
        const value = values.oneOf(${JSON.stringify(offices)})
        const office = { names: ['office'], risk: 'Low', value, invalid: 'refuse' }
        const render = (name) => (name ? [at('access', directive('office_only', name))] : [])
        return { families: [{ name: 'office', annotations: [office], resolve: (read) => read(office), render }] }
      }`,
    )
  writeFileSync(at('cert'), cert)
  writeFileSync(at('key'), key)
  extend(['berlin'])
  const { stop } = await start({
    'validating-webhook': `127.0.0.1:${otherPort}`,
    'validating-webhook-certificate': at('cert'),
    'validating-webhook-key': at('key'),
    extension: at('extension.mjs'),
  })
  const reviewOffice = (name) => {
    const object = front('shop/office', 'office.test')
    object.metadata.annotations = { ...object.metadata.annotations, 'nginx.ingress.kubernetes.io/office': name }
    return review(object)
  }
  await eventually(() => reviewOffice('berlin')).toBe('allowed')
  expect(await reviewOffice('rome')).toMatch(/office.*expected .*berlin.*"rome"/)
  extend(['berlin', 'rome'])
  await eventually(() => reviewOffice('rome')).toBe('allowed')
  await stop()
})

it('denies a host of another namespace in the admission webhook, and reloads a changed extension', async () => {
  const { api, start, at, read, warnings } = await createWorld()
  const extend = (mark) =>
    writeFileSync(
      at('extension.mjs'),
      `export default () => ({ transform: (tree) => [{ kind: 'comment', text: '${mark}' }, ...tree] })`,
    )
  writeFileSync(at('cert'), cert)
  writeFileSync(at('key'), key)
  extend('first')
  api.put(gatewayObjects[0], gateway('shop/edge', [{ allowedRoutes: { namespaces: { from: 'All' } } }]))
  const { stop, log } = await start({
    ...gatewayFlags,
    'shared-gateways': ['shop/edge'],
    'update-status': false,
    'validating-webhook': `127.0.0.1:${otherPort}`,
    'validating-webhook-certificate': at('cert'),
    'validating-webhook-key': at('key'),
    extension: at('extension.mjs'),
  })
  const claim = (key) => front(key, 'tea.test', '/more')
  await eventually(() => review(claim('shop/more'))).toBe('allowed')
  const route = (key) =>
    httpRoute(key, [ruleTo('tea')], { hostnames: ['tea.test'], parentRefs: [{ namespace: 'shop', name: 'edge' }] })
  expect(await review(route('shop/more'))).toBe('allowed')
  for (const refused of [claim('lab/more'), route('lab/more'), front('shop/twin', 'tea.test'), service('shop/milk')])
    expect(await review(refused), `${refused.kind} ${refused.metadata.name}`).not.toBe('allowed')
  // Without leader election, every replica writes the host ownership ConfigMap.
  await eventually(() => api.written(/configmaps/)).not.toEqual([])
  expect([api.written(/leases|status/), read('run/nginx.conf')]).toEqual([[], expect.stringContaining('# first')])

  extend("'")
  await eventually(() => log.error.mock.calls.join()).toContain('keeping the previous version')
  await eventually(warnings).toContain('RELOAD')
  extend('second')
  await eventually(() => read('run/nginx.conf')).toContain('# second')
  await stop()
  await expect(review(claim('shop/more'))).rejects.toThrow('ECONNREFUSED')
})
