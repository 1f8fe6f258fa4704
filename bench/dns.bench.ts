// What a DNS query costs the server. Read the ratios. Load stays on loopback and stops by itself.
//   pnpm bench:dns [limit=170] [rows=REGEX]                          fixed rates and four Corefiles, beside CoreDNS
//   pnpm bench:dns chart [long] [rows=REGEX]                         both under the CoreDNS chart's 128Mi and 100m
//   pnpm bench:dns stock [rounds=5] [rows=REGEX]                     saturation with kubeadm's Corefile, beside CoreDNS
//   pnpm bench:dns soak [minutes=10] [limit=170]                     the same loads and overloads under the memory limit
//   pnpm bench:dns MODE... [ahead] [services=10000] [seconds=2]      single aspects, beside an echo, Knot and Unbound

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startDaemon } from '../test/harness/daemon.ts'
import { measureCodec } from './dns/codec.ts'
import { compareRates, compareUnderLimits } from './dns/fixed-rates.ts'
import { modes } from './dns/modes.ts'
import { printRows } from './dns/print-rows.ts'
import { runMode } from './dns/run-mode.ts'
import { compareStock, soakStock } from './dns/stock.ts'
import { stockServices } from './dns/stock-loads.ts'

const words = process.argv.slice(2).filter((word) => word !== '--')
const chosen = words.filter((word) => !word.includes('=') && word !== 'ahead' && word !== 'long')
const unknown = chosen.filter(
  (word) => !['rates', 'chart', 'stock', 'soak', 'codec'].includes(word) && !Object.hasOwn(modes, word),
)
if (unknown.length > 0) {
  console.error(
    `expected rates, chart, stock, soak, codec, ${Object.keys(modes).join(', ')}; got ${unknown.join(', ')}`,
  )
  process.exit(2)
}
const setting = (key: string): string | undefined =>
  words.find((word) => word.startsWith(`${key}=`))?.slice(key.length + 1)
const number = (key: string, otherwise: number): number => Number(setting(key) ?? otherwise)
const services = number('services', 10_000)
const effort = { rounds: number('rounds', 5), seconds: number('seconds', 2) }

const limitMiB = number('limit', 170)
if (chosen.length === 0 || chosen.includes('rates')) {
  const size = number('services', 5000)
  await withCluster(size, (scene, command) =>
    compareRates({ ...scene, services: size, limitMiB }, new RegExp(setting('rows') ?? ''), command),
  )
}
if (chosen.includes('chart')) {
  const limits = { services: 1000, limitMiB: 128, millicores: 100 }
  await withCluster(1000, (scene) =>
    compareUnderLimits({ ...scene, ...limits }, words.includes('long'), new RegExp(setting('rows') ?? '')),
  )
}
if (chosen.includes('stock')) {
  await withCluster(stockServices, (scene) =>
    compareStock({ ...scene, limitMiB }, effort.rounds, new RegExp(setting('rows') ?? '')),
  )
}
if (chosen.includes('soak'))
  await withCluster(stockServices, (scene) => soakStock({ ...scene, limitMiB }, number('minutes', 10)))
if (chosen.includes('codec')) printCodec()
const named = Object.entries(modes).filter(([name]) => chosen.includes(name))
if (named.length > 0) await printModes(named.map(([, mode]) => mode))

function printCodec(): void {
  console.log('Answers and changes without a socket')
  for (const { what, value, ratio, goal } of measureCodec(services)) {
    const verdict = goal === 0 ? '' : `goal ${goal}  ${ratio >= goal ? 'ok' : 'MISSED'}`
    console.log(`  ${what.padEnd(36)} ${value.padStart(9)}  ${ratio.toFixed(2).padStart(7)}  ${verdict}`)
  }
  console.log()
}

async function printModes(wanted: readonly (typeof modes)[string][]): Promise<void> {
  console.log(`${services} Services, ${services * 5} endpoints, ${effort.rounds} rounds of ${effort.seconds} s\n`)
  await withCluster(services, async (scene, command) => {
    const churn = (perSecond: number): void => command(`churn ${perSecond}`)
    for (const mode of wanted) console.log(printRows(mode, await runMode(mode, { ...scene, services }, effort, churn)))
  })
}

async function withCluster(
  size: number,
  use: (scene: { dir: string; kubeconfig: string }, command: (line: string) => void) => Promise<void>,
): Promise<void> {
  const dir = mkdtempSync(join(tmpdir(), 'kw-bench-'))
  const kubeconfig = join(dir, 'kubeconfig')
  const cluster = await startDaemon({
    daemon: 'bench/dns/cluster-process.ts',
    args: [kubeconfig, String(size)],
    isReady: ({ output }) => /^ready$/m.test(output()),
    readyLimitMs: 60_000,
  })
  try {
    await use({ dir, kubeconfig }, (line) => cluster.write(`${line}\n`))
  } finally {
    await cluster.stop('SIGKILL')
    rmSync(dir, { recursive: true, force: true })
  }
}
