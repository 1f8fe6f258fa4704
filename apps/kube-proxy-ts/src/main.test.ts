// Tests the daemon from its command line to its exit status. The API server is a stub, PATH contains only stub scripts,
// and /proc and /sys are simulated in memory.

import childProcess from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import fs from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { createServer, get } from 'node:http'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json, text } from 'node:stream/consumers'
import v8 from 'node:v8'
import { scriptedSource } from '@kubewire/informer/testing'
import { endpointSlice, node, service } from '@kubewire/kube-model/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
// Imported here so that its compile time does not count against a test.
import './serve.ts'

// Use ports below the ephemeral range, so that the kernel does not assign them to other sockets.
const [healthPort, metricsPort, nodePort] = [0, 1, 2].map((at) => 22_000 + (process.pid % 500) * 3 + at)
const eventually = (read) => expect.poll(read, { timeout: 60_000, interval: 20 })
const edge = node('edge', ['198.51.100.77'])
const [maxEntries, hashSize, localnet] = [
  '/proc/sys/net/netfilter/nf_conntrack_max',
  '/sys/module/nf_conntrack/parameters/hashsize',
  '/proc/sys/net/ipv4/conf/all/route_localnet',
]

async function page(port, path = '/', host = '127.0.0.1') {
  try {
    const [response] = await once(get({ host, port, path, agent: false }), 'response')
    return `${response.statusCode} ${await text(response)}`
  } catch ({ code }) {
    return code
  }
}

async function startApi() {
  const api = {
    nodes: scriptedSource([edge]),
    services: scriptedSource([service('shop/tea', { clusterIP: '10.96.4.4' })]),
    endpointslices: scriptedSource([endpointSlice('shop/tea', [{ addresses: ['10.244.1.5'], nodeName: 'edge' }])]),
    servicecidrs: scriptedSource(),
    events: [],
    version: { gitVersion: 'v1.30.4-eks-a737599' },
    /** Maps a resource to the error statuses of its next responses. */
    failures: {},
  }
  const server = createServer(async (request, response) => {
    const url = new URL(request.url, 'http://api')
    const [source, query] = [api[url.pathname.split('/').at(-1)], Object.fromEntries(url.searchParams)]
    response.setHeader('content-type', 'application/json')
    const failure = api.failures[url.pathname.split('/').at(-1)]?.shift()
    if (failure !== undefined) return response.writeHead(failure).end('{}')
    if (url.pathname === '/version') return response.end(JSON.stringify(source))
    // POST gets 403, because the proxy must work without permission to create Events.
    if (request.method === 'POST') api.events.push((await json(request).catch(() => ({}))).reason)
    if (request.method === 'POST' || query.sendInitialEvents)
      return response.writeHead(query.watch ? 422 : 403).end('{}')
    if (!query.watch)
      return response.end(
        JSON.stringify({ metadata: { resourceVersion: String(source.version) }, items: [...source.objects.values()] }),
      )
    response.flushHeaders()
    for await (const frame of await source.watch(query, new AbortController().signal))
      response.write(`${JSON.stringify(frame)}\n`)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return { ...api, address: `127.0.0.1:${server.address().port}` }
}

/**
 * Replaces /proc and /sys with `files`. Writing to a path whose value is an Error throws that error. Returns an object
 * that collects the writes.
 */
function replaceKernel(files) {
  const written = {}
  for (const [owner, name, answer] of [
    [fs, 'existsSync', (path) => path in files],
    [fs, 'readFileSync', (path) => files[path] ?? ''],
    [fs.promises, 'readFile', async (path) => files[path] ?? Promise.reject(new Error('ENOENT'))],
  ]) {
    const real = owner[name]
    vi.spyOn(owner, name).mockImplementation((path, ...rest) =>
      /^\/(?:proc|sys)\//.test(path) ? answer(path) : real(path, ...rest),
    )
  }
  vi.spyOn(fs.promises, 'writeFile').mockImplementation(async (path, value) => {
    if (files[path] instanceof Error) throw files[path]
    written[path] = value
  })
  // Netlink is unsupported on this architecture, so the proxy runs the stub conntrack program.
  vi.spyOn(process, 'arch', 'get').mockReturnValue('s390x')
  vi.spyOn(v8, 'setFlagsFromString').mockReturnValue()
  syncBuiltinESMExports()
  expect(vi.isMockFunction(writeFile), 'the real sysctls are out of reach').toBe(true)
  return written
}

const reading = 'while read -r line; do echo "$line" >> $calls; done'
const iptables = {
  iptables: 'case "$*" in --version) echo "v1.8.8 (nf_tables)";; *-S\\ KUBE-[LP]O*) exit 1;; esac',
  'iptables-save': '',
  'iptables-restore': `[ -e $calls.broken ] && exit 1; ${reading}`,
}
let runs = 0

async function createNode({ programs = iptables, files = {} } = {}) {
  const directory = fs.mkdtempSync(join(tmpdir(), 'kwtest-main-'))
  const at = (name) => join(directory, name)
  const { argv } = process
  const [{ spawn }, running] = [childProcess, []]
  vi.spyOn(childProcess, 'spawn').mockImplementation((...args) => {
    const child = spawn(...args)
    running.push(new Promise((resolve) => child.on('close', resolve)))
    return child
  })
  onTestFinished(async () => {
    stop()
    // One program's exit may start another, which must not see the real PATH.
    while (running.length > 0) await running.pop().then(() => new Promise(setImmediate))
    vi.restoreAllMocks().unstubAllEnvs()
    syncBuiltinESMExports()
    Object.assign(process, { argv, exitCode: undefined })
    fs.rmSync(directory, { recursive: true })
  })
  fs.writeFileSync(at('calls'), '')
  for (const [name, script] of Object.entries(programs))
    fs.writeFileSync(at(name), `#!/bin/sh\ncalls=${at('calls')}\necho ${name} "$@" >> $calls\n${script}`, {
      mode: 0o755,
    })
  vi.stubEnv('PATH', directory).stubEnv('KUBE_PROXY_NFTABLES_SKIP_KERNEL_VERSION_CHECK', '1')
  const written = replaceKernel({ [hashSize]: '1024', '/sys/devices/system/cpu/online': '0-7', ...files })
  const [api, signals] = [await startApi(), new EventEmitter()]
  vi.spyOn(process, 'on').mockImplementation((name, listener) => signals.on(name, listener))
  vi.spyOn(process, 'exit').mockReturnValue()
  const output = [process.stdout, process.stderr].map((stream) => vi.spyOn(stream, 'write').mockReturnValue(true))
  const timers = vi.spyOn(globalThis, 'setTimeout')
  const configure = (fields) =>
    fs.writeFileSync(
      at('config'),
      JSON.stringify({
        apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
        kind: 'KubeProxyConfiguration',
        healthzBindAddress: `127.0.0.1:${healthPort}`,
        metricsBindAddress: `127.0.0.1:${metricsPort}`,
        iptables: { minSyncPeriod: '1ms' },
        nftables: { minSyncPeriod: '1ms' },
        ...fields,
      }),
    )
  /** Runs the daemon, and resolves to its exit status. */
  const run = (fields, ...flags) => {
    configure(fields)
    process.argv = [
      'node',
      'kube-proxy',
      `--config=${at('config')}`,
      `--master=http://${api.address}`,
      '--hostname-override=edge',
      ...flags,
    ]
    const entry = `./main.ts?run=${runs++}`
    const ended = import(entry).then(async () => {
      // Cancel the 1 s timers, one of which would call `process.exit`.
      for (const [index, [, ms]] of timers.mock.calls.entries())
        if (ms === 1000) clearTimeout(timers.mock.results[index].value)
      await new Promise(setImmediate)
      return process.exitCode
    })
    running.push(ended.catch(() => {}))
    return ended
  }
  const stop = () => signals.emit('SIGTERM', 'SIGTERM')
  const log = () => output.flatMap(({ mock }) => mock.calls).join('')
  return { api, at, written, run, stop, configure, log, calls: () => fs.readFileSync(at('calls'), 'utf8') }
}

const untilReady = () => eventually(() => page(healthPort, '/healthz?synced')).toMatch(/^200/)

it('is ready after the first successful sync, fails /healthz when its Node is drained, and keeps the rules on exit', async () => {
  const { api, at, run, stop, written, calls, log } = await createNode()
  fs.writeFileSync(at('calls.broken'), '')
  const ended = run()
  await eventually(log).toContain('Failed to sync')
  expect(await page(healthPort, '/healthz?synced')).toMatch(/^503/)
  fs.rmSync(at('calls.broken'))
  api.services.add(service('shop/milk', { clusterIP: '10.96.4.5' }))
  await untilReady()
  expect(written).toMatchObject({
    '/proc/self/oom_score_adj': '-999',
    [maxEntries]: '262144',
    [hashSize]: '65536',
    [localnet]: '1',
  })
  expect(calls()).toContain('--ctstate INVALID -j DROP')
  expect(api.nodes.requests.join()).toContain('fieldSelector=metadata.name=edge')
  for (const port of [healthPort, metricsPort]) expect(await page(port, '/healthz', '127.0.0.2')).toBe('ECONNREFUSED')
  api.nodes.modify({ ...edge, spec: { taints: [{ key: 'ToBeDeletedByClusterAutoscaler' }] } })
  await eventually(() => page(healthPort, '/healthz')).toMatch(/^503/)
  expect(await page(healthPort, '/livez')).toMatch(/^200.*IPv4/)
  stop()
  expect([await ended, await page(healthPort), await page(metricsPort)]).toEqual([0, 'ECONNREFUSED', 'ECONNREFUSED'])
  expect(calls()).not.toContain('-X ')
})

it("exports the API server's version once it is known, and reads it again after a reconnection", async () => {
  const { api, run, log } = await createNode()
  const versions = async () => (await page(metricsPort, '/metrics')).match(/(?<=git_version=")[^"]*/g)
  const reconnect = () => api.services.frame({ type: 'ERROR', status: { code: 500 } })
  api.failures.version = [403]
  void run()
  await untilReady()
  expect([await versions(), log()]).toEqual([null, expect.not.stringContaining('Failed')])
  reconnect()
  await eventually(versions).toEqual(['v1.30.4-eks-a737599'])
  api.version.gitVersion = 'v1.31.0'
  reconnect()
  await eventually(versions).toEqual(['v1.31.0'])
  expect(await page(metricsPort, '/metrics')).toContain('major="1",minor="31"')
})

it.each([
  ['its Node is deleted', ({ api }) => api.nodes.delete(edge), 'was deleted'],
  [
    'the pod CIDRs of its Node change',
    ({ api }) => api.nodes.modify({ ...edge, spec: { podCIDRs: ['10.2.0.0/24'] } }),
    'new Pod CIDRs',
  ],
  [
    'its configuration file is rewritten, but not while the file is invalid',
    async ({ configure, log }) => {
      configure({ mode: 'ipvs' })
      await eventually(log).toContain('a restart may fail')
      expect(await page(metricsPort, '/metrics')).toContain('\nkubewire_proxy_config_restart_pending 1')
      configure({})
    },
    'was updated',
  ],
])('exits with an error when %s', async (_, change, reason) => {
  const machine = await createNode()
  machine.api.nodes.modify({ ...edge, spec: { podCIDRs: ['10.1.0.0/24'] } })
  const ended = machine.run({ detectLocalMode: 'NodeCIDR' })
  await untilReady()
  await change(machine)
  expect([await ended, machine.log()]).toEqual([1, expect.stringContaining(reason)])
})

it.each([
  [{ mode: 'ipvs' }, {}, 'not supported'],
  [{ clusterCIDR: 'none' }, {}, 'Invalid value'],
  [{ clusterCIDR: 'fd00::/48' }, {}, 'only IPv6'],
  [{}, { files: { [maxEntries]: new Error('read-only') } }, 'read-only'],
  [{}, { programs: { iptables: 'echo v1.8.8; [ $1 = --version ]' } }, 'not available'],
  [{ mode: 'nftables' }, { programs: { nft: 'echo v0.9.8' } }, '1.0.1 or later'],
])('exits with status 1 for the configuration %j on the host %j', async (fields, machine, reason) => {
  const { run, log, calls, written } = await createNode(machine)
  expect([await run(fields), log(), written[localnet]]).toEqual([1, expect.stringContaining(reason), undefined])
  expect(calls()).not.toContain('restore')
})

const denied = (text) => `[ $1 = --version ] && echo v1.8.8 && exit; echo '${text}' >&2; exit 4`
const readOnly = Object.assign(new Error(`EROFS: open '${maxEntries}'`), { code: 'EROFS', path: maxEntries })
const missing = Object.assign(new Error(`ENOENT: open '${maxEntries}'`), { code: 'ENOENT', path: maxEntries })

it.each([
  [
    'a wrong API server address',
    { flags: [`--master=http://127.0.0.1:${nodePort}`] },
    /kind="Node".*ECONNREFUSED 127.0.0.1.*check the API server's address/,
  ],
  [
    'an expired token',
    { prepare: ({ api }) => Object.assign(api.failures, { services: [401, 401] }) },
    /kind="Service".*401.*replace the expired or invalid token/,
  ],
  [
    'a ClusterRole without EndpointSlices',
    { prepare: ({ api }) => Object.assign(api.failures, { endpointslices: [403, 403] }), recovers: true },
    /kind="EndpointSlice".*403.*grant list and watch .* ClusterRole/,
  ],
  [
    'a metrics port that another proxy is using',
    { fields: ({ api }) => ({ metricsBindAddress: api.address }) },
    /metrics server.*EADDRINUSE.*127.0.0.1.*another kube-proxy.*metricsBindAddress/,
  ],
  [
    'an unprivileged container',
    { machine: { programs: { iptables: denied('Permission denied (you must be root)') } } },
    /iptables -t nat.*Permission denied.*securityContext.privileged/,
  ],
  [
    'read-only conntrack settings',
    { machine: { files: { [maxEntries]: readOnly } } },
    /EROFS.*nf_conntrack_max.*set conntrack.maxPerCore to 0 and the conntrack timeouts to 0s/,
  ],
  [
    'a kernel without the conntrack module',
    { machine: { files: { [maxEntries]: missing } } },
    /ENOENT.*nf_conntrack_max.*modprobe nf_conntrack/,
  ],
  [
    'an invalid source range in a Service that changes after the first sync',
    {
      async change({ api, calls }) {
        await untilReady()
        const spec = { clusterIP: '10.96.4.4', type: 'LoadBalancer', loadBalancerSourceRanges: ['10.0.0.300/8'] }
        for (const port of [81, 82]) {
          api.services.modify(service('shop/tea', { ...spec, ports: [{ port, protocol: 'TCP' }] }))
          await eventually(calls).toContain(`--dport ${port}`)
        }
      },
    },
    /Service shop\/tea spec.loadBalancerSourceRanges.*10.0.0.300/,
  ],
])('logs the object, the cause and the fix of %s once', async (_, mistake, pattern) => {
  const machine = await createNode(mistake.machine)
  mistake.prepare?.(machine)
  void machine.run(mistake.fields?.(machine), ...(mistake.flags ?? []))
  await mistake.change?.(machine)
  await eventually(machine.log).toMatch(pattern)
  if (mistake.recovers) await eventually(machine.log).toContain('"Watching again" kind="EndpointSlice"')
  expect(machine.log().match(new RegExp(pattern, 'g'))).toHaveLength(1)
})

it('logs its version and one line when it has synced, and counts its API requests', async () => {
  const { api, run, log } = await createNode()
  void run({ mode: 'iptables', nodePortAddresses: ['primary'], iptables: { localhostNodePorts: false } })
  await eventually(() => page(metricsPort, '/metrics')).toContain(
    `rest_client_requests_total{code="403",host="${api.address}",method="POST"} 1`,
  )
  expect(await page(metricsPort, '/metrics')).toMatch(/rest_client_request_duration_seconds_count{.*verb="GET"} [1-9]/)
  expect(log().match(/^[WE]\d.*|"Starting kube-proxy-ts" version="\d|"Synced.*/gm)).toEqual([
    expect.stringContaining('version'),
    '"Synced the rules with the cluster" mode="iptables" services=1 endpointSlices=1',
  ])
})

it('exits on a port that is in use only with bindAddressHardFail', async () => {
  const { api, run, calls } = await createNode()
  expect([await run({ metricsBindAddress: api.address, bindAddressHardFail: true }), api.events]).toEqual([
    1,
    ['FailedToStartMetricServer'],
  ])
  void run({ metricsBindAddress: api.address })
  await eventually(calls).toContain('10.244.1.5')
})

it('exits with status 0 on SIGTERM while it waits for its Node', async () => {
  const { api, run, stop, log, calls } = await createNode()
  api.nodes.delete(edge)
  const ended = run()
  await eventually(log).toContain('Waiting for the API server')
  stop()
  expect([await ended, calls()]).toEqual([0, ''])
})

it.each([
  [{}, {}, ['262144', '65536', '1']],
  [{ iptables: { localhostNodePorts: false } }, {}, ['262144', '65536', undefined]],
  [{ nodePortAddresses: ['primary'] }, {}, ['262144', '65536', undefined]],
  [{ nodePortAddresses: ['primary', 'localhost'] }, {}, ['262144', '65536', '1']],
  [{}, { [maxEntries]: '999999', [hashSize]: '999999', [localnet]: '1' }, [undefined, undefined, undefined]],
])('with --init-only, the configuration %j and the current sysctls %j, writes %j', async (fields, files, expected) => {
  const { run, written, calls } = await createNode({ files })
  expect([await run(fields, '--init-only'), calls()]).toEqual([0, ''])
  expect([maxEntries, hashSize, localnet].map((path) => written[path])).toEqual(expected)
})

it('with --init-only, exits with 1 and a remedy if the conntrack module is not loaded', async () => {
  const { run, log } = await createNode({ files: { [maxEntries]: missing } })
  expect([await run({}, '--init-only'), log()]).toEqual([1, expect.stringContaining('modprobe nf_conntrack')])
})

const ipvs = {
  files: { '/proc/net/dev': '\nkube-ipvs0: 0', '/proc/net/ip_vs': '' },
  programs: {
    ...iptables,
    'iptables-save': `echo '*nat\n:KUBE-SERVICES - [0:0]\n-A PREROUTING -j KUBE-SERVICES\nCOMMIT'`,
    ip6tables: '',
    'ip6tables-save': '',
    ip: '',
    ipvsadm: `echo '-A -t 10.96.0.1:443 -s rr\n-A -t 192.0.2.7:80 -s rr'; ${reading}`,
    ipset: `echo 'KUBE-CLUSTER-IP\nOTHER'; ${reading}`,
  },
}

it.each([
  [
    'the virtual servers, interface and ipsets of IPVS mode',
    {},
    0,
    ['-D -t 10.96.0.1:443', 'ip link delete kube-ipvs0', 'destroy KUBE-CLUSTER-IP'],
  ],
  ['no virtual servers if kube-ipvs0 does not exist', { files: { '/proc/net/ip_vs': '' } }, 0, null],
  ['no further IPVS state after ipvsadm fails', { programs: { ...ipvs.programs, ipvsadm: 'exit 1' } }, 1, null],
])('with --cleanup removes %s', async (_, change, status, removed) => {
  const { run, calls } = await createNode({ ...ipvs, ...change })
  expect(await run({ ipvs: { excludeCIDRs: ['192.0.2.0/24'] } }, '--cleanup')).toBe(status)
  expect(calls().match(/^(?:-D -t|ip link|destroy) .*/gm)).toEqual(removed)
  expect(calls()).toContain('-D PREROUTING')
})

it('removes the rules of other modes after installing its own, and then cleans up conntrack', async () => {
  const nft = 'echo "table ip kube-proxy {\n}"'
  const { run, calls } = await createNode({ ...ipvs, programs: { ...ipvs.programs, nft, conntrack: '' } })
  void run()
  await eventually(calls).toContain('destroy')
  expect(calls().match(/to-destination|delete table \w+|ip link/g)).toEqual([
    'to-destination',
    'delete table ip',
    'delete table ip6',
    'ip link',
  ])
  await eventually(calls).toMatch(/delete table.*conntrack -L/s)
})

it('in nftables mode follows ServiceCIDRs, and opens health check ports only on the NodePort addresses', async () => {
  const nft = `case "$*" in --version) echo v1.0.6;; *list*) echo 'does not exist' >&2; exit 1;; *) ${reading};; esac`
  const { api, run, stop, calls, written } = await createNode({
    programs: { nft },
    files: {
      '/proc/net/fib_trie': '|-- 198.51.100.77\n  /32 host LOCAL\n',
      '/proc/self/oom_score_adj': new Error('EACCES'),
    },
  })
  const local = { type: 'LoadBalancer', externalTrafficPolicy: 'Local', healthCheckNodePort: nodePort }
  api.services.modify(service('shop/tea', { clusterIP: '10.96.4.4', ...local }))
  const ended = run({ mode: 'nftables' })
  await untilReady()
  // Listening fails because no real interface has the Node's address.
  await eventually(() => api.events).toContain('FailedToStartServiceHealthcheck')
  expect([await page(nodePort), written[localnet]]).toEqual(['ECONNREFUSED', undefined])
  api.servicecidrs.add({
    kind: 'ServiceCIDR',
    metadata: { name: 'more' },
    spec: { cidrs: ['10.112.0.0/16', 'fd00::/112'] },
  })
  await eventually(calls).toContain('10.112.0.0/16')
  expect(calls()).not.toContain('fd00::')
  stop()
  expect(await ended).toBe(0)
})

it('installs its rules without counters if the kernel has nfacct but not its match', async () => {
  const restore = 'while read -r line; do case $line in *nfacct*) exit 1;; esac; echo "$line" >> $calls; done'
  const { run, calls, log } = await createNode({ programs: { ...iptables, nfacct: '', 'iptables-restore': restore } })
  void run()
  await untilReady()
  expect(calls()).toContain('--ctstate INVALID -j DROP')
  await eventually(log).toContain('lacks the nfacct match')
})

it.each([
  [
    'adds nfacct counters to the rules if nfacct works',
    { programs: { ...iptables, nfacct: '' } },
    /--nfacct-name/,
    true,
  ],
  ['adds no nfacct counters if nfacct is not installed', {}, /--nfacct-name/, false],
  [
    'does not drop INVALID packets if nf_conntrack_tcp_be_liberal is set',
    { files: { '/proc/sys/net/netfilter/nf_conntrack_tcp_be_liberal': '1' } },
    /INVALID/,
    false,
  ],
  ['uses ip6tables if the kernel has IPv6', { files: { '/proc/net/if_inet6': '' } }, /ip6tables --version/, true],
  [
    'does not use ip6tables if IPv6 is disabled',
    { files: { '/proc/net/if_inet6': '', '/proc/sys/net/ipv6/conf/all/disable_ipv6': '1' } },
    /ip6tables/,
    false,
  ],
  [
    'reads the legacy tables that exist',
    { files: { '/proc/net/ip_tables_names': 'mangle' } },
    /legacy-save -t mangle/,
    true,
  ],
  ['does not run iptables-legacy-save for a missing table, which would create it', {}, /legacy-save/, false],
])('%s', async (_, machine, pattern, isFound) => {
  const { run, calls } = await createNode({
    programs: { ...iptables, ip6tables: '', 'iptables-legacy-save': '' },
    ...machine,
  })
  void run()
  await untilReady()
  expect(pattern.test(calls())).toBe(isFound)
})
