// ingress-ts and the ingress-nginx provider of Traefik on the same objects, one after the other. Prints rows as JSON.

import { chmodSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { KubeObject } from '@kubewire/kube-model'
import { createMiniApiServer, type MiniApiServer } from '@kubewire/mini-apiserver'
import { ingressEnv } from '../../test/harness/ingress-launch.ts'
import { mustRun, startProgram } from '../../test/harness/process.ts'
import { serviceAt, settingsOf, site, snippetsAllowed, tlsSecret } from '../../test/ingress/sites.ts'
import { cpuMs, pssMiB } from '../process-usage.ts'
import {
  cpuPerRequest,
  ingressTsCommand,
  msUntilServed,
  roundedMedian,
  startBackend,
  traefikCommand,
} from './peer-measures.ts'

const [what, hostCount, controller = '', traefik = ''] = process.argv.slice(2)
const dir = mkdtempSync(join(tmpdir(), 'kubewire-peer-'))
chmodSync(dir, 0o755)

type Row = Record<string, number>
type Command = (apiUrl: string) => readonly [string, ...string[]]

const ingressTs: Command = (url) => [...ingressTsCommand(controller, url, `${dir}/run`), '--update-status=false']
const peer: Command = (url) => traefikCommand(traefik, 'kubernetesingressnginx', url)

const sites = (count: number): KubeObject[] => Array.from({ length: count }, (_, at) => site(`h${at}`))
async function measure(
  command: Command,
  objects: readonly KubeObject[],
  more?: (api: MiniApiServer, pid: number) => Promise<Row>,
): Promise<Row> {
  const api = await createMiniApiServer({ isPlainHttp: true })
  api.put(
    settingsOf({ ...snippetsAllowed, 'disable-access-log': 'true' }),
    ...serviceAt('web', '10.244.1.5'),
    ...objects,
    site('last'),
  )
  const [program, ...args] = command(api.url)
  const running = startProgram({ program, args, env: ingressEnv('shop', 'bench') })
  try {
    const start = {
      'start, ms': Math.round(await msUntilServed('last', 20)),
      'start, CPU ms': cpuMs(running.pid),
    }
    if (running.output().includes('failed to update')) throw new Error(running.output())
    return { ...start, ...(await more?.(api, running.pid)), 'PSS, MiB': Math.round(pssMiB(running.pid)) }
  } finally {
    await running.stop()
    await api.close()
  }
}

async function changesAndRequests(api: MiniApiServer, pid: number): Promise<Row> {
  const added: number[] = []
  const perRequest: number[] = []
  for (let round = 0; round < 9; round++) {
    await sleep(3000)
    api.put(site(`new${round}`))
    added.push(await msUntilServed(`new${round}`, 1))
  }
  await sleep(3000)
  for (const quarter of [1, 2, 3]) {
    perRequest.push(await cpuPerRequest(pid, `h${Math.floor((api.list('Ingress').length * quarter) / 4)}.test`, 3))
  }
  return { 'new Ingress, ms': roundedMedian(added), 'request, CPU µs': roundedMedian(perRequest) }
}

async function hardStarts(certificates: number): Promise<Record<string, Row>> {
  const withSnippets = (snippet: (at: number) => string): Promise<Row> =>
    measure(ingressTs, [
      ...sites(900),
      ...Array.from({ length: 100 }, (_, at) => site(`s${at}`, { 'configuration-snippet': snippet(at) })),
    ])
  const faults = ['no_such_N on;', 'add_header X-A $missing_N;', 'expires never_N;', 'proxy_cache zone_N;']
  await mustRun({
    program: 'openssl',
    args: `req -x509 -newkey rsa:2048 -nodes -subj /CN=*.test -out ${dir}/cert -keyout ${dir}/key`.split(' '),
  })
  // With a chain of three. Each Secret is an entry of its own in nginx, whatever it holds.
  const pair = { cert: readFileSync(`${dir}/cert`, 'utf8').repeat(3), key: readFileSync(`${dir}/key`, 'utf8') }
  return {
    '1,000 Ingresses, none invalid': await withSnippets((at) => `add_header X-A ${at};`),
    '100 with the same fault': await withSnippets(() => 'no_such on;'),
    '100 with different faults': await withSnippets((at) => faults[at % faults.length]?.replace('N', String(at)) ?? ''),
    [`${certificates} certificates`]: await measure(
      ingressTs,
      Array.from({ length: certificates }, (_, at) => [
        tlsSecret(`t${at}`, pair, ''),
        site(`t${at}`, {}, { tlsSecret: `t${at}` }),
      ]).flat(),
    ),
  }
}

async function comparison(hosts: number): Promise<Record<string, Row>> {
  const small = await measure(ingressTs, sites(100), changesAndRequests)
  const large = await measure(ingressTs, sites(hosts), changesAndRequests)
  const other = await measure(peer, sites(hosts), changesAndRequests)
  const ratioTo = (base: Row): Row =>
    Object.fromEntries(
      Object.entries(large).map(([name, value]) => [name, Number((value / (base[name] ?? 0)).toPrecision(2))]),
    )
  return {
    'ingress-ts, 100 hosts': small,
    'ingress-ts': large,
    Traefik: other,
    'ratio to 100 hosts': ratioTo(small),
    'ratio to Traefik': ratioTo(other),
  }
}

const backend = startBackend(dir)
try {
  console.log(JSON.stringify(await (what === 'peer' ? comparison : hardStarts)(Number(hostCount))))
} finally {
  await backend.stop()
  rmSync(dir, { recursive: true })
}
