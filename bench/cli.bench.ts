// `pnpm bench:cli [REGEX]`: CPU time and peak memory of each command at 20,000 objects against 2,000, and of a 100 MB
// JSON dump against JSON.parse; and the wall time of `lint -R` on 150 kustomizations against kubectl alone.
// `environments` is a change to one of 50 environments against the same change alone.
// The `compare` rows are 500 Services and hosts against 5,000; `compare nftables` needs root.
// The `growth` rows are a repository of a usual size against one with ten times as much of one thing.
// REGEX selects rows: '^diff' is `kubewire diff` alone.

import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createResolver } from '@kubewire/dns-core'
import { printYaml } from '@kubewire/kube-model/manifest'
import { bundleEntry, nodeBundleOptions } from '../tools/build/bundle-entry.mjs'
import { build } from '../tools/build/esbuild.mjs'
import { growthCases, writeRepository } from './cli/growth-cases.ts'

interface Cost {
  readonly cpuSeconds: number
  readonly peakMiB: number
}

const dir = mkdtempSync(join(tmpdir(), 'bench-cli-'))
const write = (name: string, text: string): void => writeFileSync(join(dir, name), text)
const isWanted = (row: string): boolean => new RegExp(process.argv[2] ?? '').test(row)
write('package.json', '{"type":"module"}')
write(
  'usage.cjs',
  "process.on('exit', () => require('fs').writeFileSync(__dirname + '/usage.json', JSON.stringify(process.resourceUsage())))",
)
const main = await bundleEntry('apps/kubewire/src/main.ts', join(dir, 'cli'))

const lines = [
  ...[
    'explain http://app1.ns1 --from deploy/app21',
    'explain https://app1.example.org/',
    'lint',
    'audit',
    'dns render',
    'dns explain app1.ns1.svc.cluster.local',
    'proxy render',
    'proxy explain --from deploy/app2 --to svc/app1',
    'ingress render',
    'ingress explain https://app1.example.org/',
    'ingress list',
    'ingress backends',
    'ingress certs',
  ].map((line) => `${line} -f old@`),
  ...['dns', 'proxy', 'ingress'].map((area) => `${area} diff old@ new@`),
  'diff old@ new@',
  'test scenario@',
].filter(isWanted)

for (const count of lines.length === 0 ? [] : [2000, 20_000]) {
  const apps = Array.from({ length: Math.round(count / 4) }, (_, i) => application(i, 2))
  write(`old${count}`, apps.join(''))
  write(`new${count}`, apps.map((text, i) => (i % 10 === 0 ? application(i, 3) : text)).join(''))
  write(
    `scenario${count}`,
    `manifests: [old${count}]\nrequests: [{host: app1.example.org, path: /, expect: {status: 308}}]`,
  )
}
for (const line of lines) {
  const at = (count: number): Cost => measure([main, ...line.replaceAll('@', String(count)).split(' ')])
  report(
    line
      .split(' ', 2)
      .join(' ')
      .replace(/ (?:-f|.*@)$/, ''),
    at(2000),
    at(20_000),
  )
}
const comparisons = ['dns', 'iptables', 'nftables', 'ingress'].map((name) => `compare ${name}`).filter(isWanted)
for (const row of comparisons) {
  const [small, large] = [await compareCost(row, 500), await compareCost(row, 5000)]
  report(row, small, large)
}
const testingEntry = join(dir, 'testing.js')
await build({ ...nodeBundleOptions, entryPoints: ['packages/testing/src/index.ts'], outfile: testingEntry })
for (const [i, { name, usualSize, command, filesOf }] of growthCases(testingEntry).entries()) {
  if (!isWanted(`growth ${name}`)) continue
  const at = (size: number): Cost => {
    const cwd = join(dir, `growth${i}-${size}`)
    writeRepository(cwd, filesOf(size))
    return measure(command.endsWith('.mjs') ? [command] : [main, ...command.split(' ')], cwd)
  }
  report(name, at(usualSize), at(10 * usualSize))
}
if (isWanted('json')) {
  const podCount = Math.ceil(100e6 / JSON.stringify({ items: [pod(9999)] }, null, 4).length)
  write(
    'dump.json',
    JSON.stringify(
      {
        apiVersion: 'v1',
        kind: 'List',
        items: Array.from({ length: podCount }, (_, i) => (i % 10 === 0 ? service(i / 10) : pod(i))).concat(
          Array.from({ length: podCount / 10 }, (_, i) => pod(i * 10)),
        ),
      },
      null,
      4,
    ),
  )
  report(
    'JSON.parse, lint',
    measure(['-e', "JSON.parse(require('fs').readFileSync('dump.json', 'utf8'))"]),
    measure([main, 'lint', '-f', 'dump.json']),
  )
}
if (isWanted('kustomizations')) {
  const directories = Array.from({ length: 150 }, (_, i) => `repository/app${i}`)
  for (const [i, directory] of directories.entries()) {
    mkdirSync(join(dir, directory), { recursive: true })
    write(`${directory}/all.yaml`, application(i, 2))
    write(`${directory}/kustomization.yaml`, 'resources: [all.yaml]')
  }
  const seconds = (run: () => unknown): number => {
    const startMs = performance.now()
    run()
    return (performance.now() - startMs) / 1000
  }
  const alone = seconds(() =>
    execFileSync('xargs', ['-P2', '-n1', 'kubectl', 'kustomize'], { cwd: dir, input: directories.join('\n') }),
  )
  const linting = seconds(() => measure([main, 'lint', '-R', '-f', 'repository']))
  console.log(
    `kustomizations       wall s kubectl ${alone.toFixed(1)} → lint -R ${linting.toFixed(1)} (×${(linting / alone).toFixed(2)})`,
  )
}
if (isWanted('environments')) {
  const [alone, among] = [changeOneOf(1), changeOneOf(50)]
  console.log(
    `environments         CPU s 1 of 1 ${alone.toFixed(2)} → 1 of 50 ${among.toFixed(2)} (×${(among / alone).toFixed(2)})`,
  )
}
rmSync(dir, { recursive: true })

/** The running side is made from the same objects: by coredns-ts, by `proxy render`, or in ingress-nginx's shape. */
async function compareCost(row: string, count: number): Promise<Cost> {
  const node = {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'one' },
    status: { addresses: [{ type: 'InternalIP', address: '192.0.2.11' }] },
  }
  const manifests = `${printYaml(node)}${Array.from({ length: count }, (_, i) => application(i, 2)).join('')}`
  write('cluster', manifests)
  const compare = (line: string): Cost => measure([main, ...line.split(' '), '-f', 'cluster'])
  const render = (format: string): Buffer =>
    execFileSync(process.execPath, [main, 'proxy', 'render', '-f', 'cluster', '-o', format], {
      cwd: dir,
      maxBuffer: 1e9,
      stdio: ['ignore', 'pipe', 'ignore'],
    })
  if (row === 'compare ingress') {
    const servers = Array.from({ length: count }, (_, i) => upstreamServer(i))
    write('dump', `http {\n${servers.join('')}}\n`)
    return compare('ingress compare --config dump')
  }
  if (row !== 'compare dns') {
    const load = ['-n', 'sh', '-c', 'nft -f dump && nft list ruleset']
    write('dump', String(render(row === 'compare iptables' ? 'save' : 'nft')))
    if (row === 'compare nftables') write('dump', String(execFileSync('unshare', load, { cwd: dir, maxBuffer: 1e9 })))
    return compare('proxy compare --node one --rules dump')
  }
  const corefile = '.:53 {\nkubernetes cluster.local in-addr.arpa\n}'
  const resolver = createResolver(manifests, { corefile, isPreview: true })
  const server = createSocket('udp4').on('message', async (query, { port, address }) => {
    for (const reply of await resolver.answerBytes(query, { transport: 'udp' })) server.send(reply, port, address)
  })
  await once(server.bind(0, '127.0.0.1'), 'listening')
  write('dump', corefile)
  const line = `dns compare --server 127.0.0.1:${server.address().port} --rate 100000 --corefile dump -f cluster`
  const child = spawn(process.execPath, ['-r', join(dir, 'usage.cjs'), main, ...line.split(' ')], {
    cwd: dir,
    stdio: 'ignore',
  })
  const [status] = await once(child, 'exit')
  server.close()
  if (status !== 0) throw new Error(`${line} ended with ${status}`)
  return lastCost()
}

/** The CPU seconds of `kubewire diff`, with git and kubectl, when one overlay changes: the least of three runs. */
function changeOneOf(count: number): number {
  const cwd = join(dir, `environments${count}`)
  const names = Array.from({ length: count }, (_, i) => `env${i}`)
  for (const [i, name] of ['base', ...names].entries()) {
    mkdirSync(join(cwd, name), { recursive: true })
    writeFileSync(
      join(cwd, name, 'all.yaml'),
      Array.from({ length: 5 }, (_, at) => application(5 * i + at, 2)).join(''),
    )
    writeFileSync(join(cwd, name, 'kustomization.yaml'), `resources: [all.yaml${i === 0 ? '' : ', ../base'}]`)
  }
  const environments = Object.fromEntries(names.map((name) => [name, { sources: [{ kustomization: name }] }]))
  writeFileSync(join(cwd, 'kubewire.yaml'), printYaml({ environments }))
  for (const words of ['init -q', 'add .', '-c user.name=a -c user.email=a@example.org commit -qm a'])
    execFileSync('git', words.split(' '), { cwd })
  writeFileSync(join(cwd, 'env0/all.yaml'), application(999, 2), { flag: 'a' })
  const runs = [1, 2, 3].map(() => {
    const script = 'TIMEFORMAT="%U %S"; time "$@" >/dev/null 2>&1'
    const { status, stderr } = spawnSync('bash', ['-c', script, 'bash', process.execPath, main, 'diff', 'HEAD', '.'], {
      cwd,
      encoding: 'utf8',
    })
    if (status !== 1) throw new Error(`diff ended with ${status}`)
    return stderr.split(' ').reduce((sum, text) => sum + Number(text), 0)
  })
  return Math.min(...runs)
}

function measure(args: readonly string[], cwd: string = dir): Cost {
  const { status, stderr } = spawnSync(process.execPath, ['-r', join(dir, 'usage.cjs'), ...args], {
    cwd,
    stdio: ['ignore', 'ignore', 'pipe'],
    maxBuffer: 1e9,
  })
  if (status !== 0 && status !== 1)
    throw new Error(`${args.join(' ')} ended with ${status}: ${stderr.subarray(0, 500)}`)
  return lastCost()
}

function lastCost(): Cost {
  const usage = JSON.parse(readFileSync(join(dir, 'usage.json'), 'utf8')) as NodeJS.ResourceUsage
  return { cpuSeconds: (usage.userCPUTime + usage.systemCPUTime) / 1e6, peakMiB: usage.maxRSS / 1024 }
}

function report(name: string, small: Cost, large: Cost): void {
  const pair = (key: keyof Cost): string =>
    `${small[key].toFixed(1)} → ${large[key].toFixed(1)} (×${(large[key] / small[key]).toFixed(1)})`
  console.log(`${name.padEnd(20)} CPU s ${pair('cpuSeconds').padEnd(22)} MiB ${pair('peakMiB')}`)
}

/** With about as many directives as ingress-nginx writes. */
function upstreamServer(i: number): string {
  const { name, namespace } = metadataOf(i)
  return `server { server_name ${name}.example.org; listen 80; listen 443 ssl;
    location / {
      set $ssl_redirect true;
      set $pass_access_scheme $scheme;
      set $proxy_upstream_name ${namespace}-${name}-80;
      rewrite_by_lua_file /etc/nginx/lua/nginx/ngx_rewrite.lua;
      ${'proxy_set_header X-Other $host;\n'.repeat(55)}
      proxy_pass http://upstream_balancer;
    }
  }\n`
}

function metadataOf(i: number): { name: string; namespace: string; labels: { app: string } } {
  return { name: `app${i}`, namespace: `ns${i % 20}`, labels: { app: `app${i}` } }
}

function service(i: number): object {
  const metadata = metadataOf(i)
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: { selector: metadata.labels, ports: [{ port: 80, targetPort: 'http' }] },
  }
}

function podSpec(variables: number): object {
  const env = Array.from({ length: variables }, (_, i) => ({ name: `SETTING_${i}`, value: `value number ${i}` }))
  return {
    containers: [{ name: 'app', image: 'example.org/app:1', ports: [{ name: 'http', containerPort: 8080 }], env }],
  }
}

function application(i: number, replicas: number): string {
  const metadata = metadataOf(i)
  const host = `${metadata.name}.example.org`
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: metadata.name, port: { number: 80 } } } }]
  const annotations = { 'nginx.ingress.kubernetes.io/proxy-body-size': `${i % 8}m` }
  return [
    service(i),
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata,
      spec: {
        podSelector: { matchLabels: metadata.labels },
        ingress: [
          { from: [{ podSelector: { matchLabels: metadataOf(i + 10 * replicas).labels } }], ports: [{ port: 'http' }] },
        ],
      },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas, selector: { matchLabels: metadata.labels }, template: { metadata, spec: podSpec(2) } },
    },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { ...metadata, annotations },
      spec: {
        ingressClassName: 'nginx',
        tls: [{ hosts: [host], secretName: metadata.name }],
        rules: [{ host, http: { paths } }],
      },
    },
  ]
    .map((object) => `---\n${printYaml(object)}`)
    .join('')
}

function pod(i: number): object {
  const status = {
    phase: 'Running',
    podIP: `10.244.${i >> 8}.${i & 255}`,
    conditions: ['Initialized', 'Ready', 'PodScheduled'].map((type) => ({ type, status: 'True', lastProbeTime: null })),
  }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadataOf(Math.floor(i / 10)), name: `pod${i}` },
    spec: podSpec(25),
    status,
  }
}
