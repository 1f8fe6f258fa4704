// How long an endpoint change takes to reach traffic in a large dual-stack cluster, from the proxy's start onwards.
// Needs root, and `pnpm originals` for kube-proxy.
//
// The proxy has its default sync periods. From its start onwards, the endpoint of one further Service changes every
// 0.4 s, and a connection every 0.1 s shows which change the rules have. "First" is the time from the start of the
// process until a change is applied. "Later" is the longest wait of a change after that. The cases differ in the rules
// that the kernel has at the start:
//
//   new      none
//   restart  those of the same backend
//   switch   those of nftables mode for an iptables backend, and otherwise those of iptables-nft
//
// In a `-busy` case, another program also commits to nftables four times a second.
//
// kube-proxy-ts writes the earlier rules for both programs. docs/performance.md shows the slower IP family of
// `--programs kube-proxy-ts,kube-proxy --cases new,switch,restart-busy --limit 60`.
//
// `pnpm bench:proxy delay [OPTION…]` prints a Markdown table, row by row. The first three options take lists with commas.
//
//   --programs   kube-proxy-ts (default), kube-proxy
//   --backends   iptables-nft, iptables-legacy, nftables, nftables-flat (default: all)
//   --cases      new, restart, switch, and beside foreign commits new-busy, restart-busy, switch-busy (default: all)
//   --services   5000
//   --endpoints  10 for each Service and IP family
//   --observe    10 seconds of changes after the proxy is ready; 40 include the first audit
//   --limit      120 seconds for a case
//   --logs       prints the proxy's log after each case
//
// Exits with 1 if kube-proxy-ts never applies a change, unless kube-proxy fails the same case in the same run.

import { parseArgs } from 'node:util'
import { createDelayNode, type DelayNode } from './delay-node.ts'
import type { KernelBackend } from './kernel.ts'
import { type FamilyDelays, measureDelays } from './measure-delays.ts'
import type { ProxyProgram } from './scene.ts'

const allPrograms = ['kube-proxy-ts', 'kube-proxy'] as const
const allBackends = ['iptables-nft', 'iptables-legacy', 'nftables', 'nftables-flat'] as const
const allCases = ['new', 'restart', 'switch', 'new-busy', 'restart-busy', 'switch-busy'] as const
type CaseName = (typeof allCases)[number]

type DelayOptions = ReturnType<typeof parseOptions>

/** Runs the selected cases, and prints a row for each. */
export async function compareDelays(args: readonly string[]): Promise<void> {
  const options = parseOptions(args)
  console.log('| Program | Backend | Case | IPv4 first, s | IPv4 later, s | IPv6 first, s | IPv6 later, s |')
  console.log('| --- | --- | --- | --: | --: | --: | --: |')
  const failedRows = { 'kube-proxy-ts': new Set<string>(), 'kube-proxy': new Set<string>() }
  for (const program of options.programs)
    for (const backend of options.backends) {
      if (program === 'kube-proxy' && backend === 'nftables-flat') continue
      for (const name of await runCases(program, backend, options)) failedRows[program].add(`${backend}, ${name}`)
    }
  for (const row of failedRows['kube-proxy-ts']) {
    // kube-proxy has no flat layout, so that is compared with its nftables mode.
    if (failedRows['kube-proxy'].has(row.replace('-flat', ''))) continue
    console.error(`kube-proxy-ts never applied a change: ${row}`)
    process.exitCode = 1
  }
}

function parseOptions(args: readonly string[]) {
  const { values } = parseArgs({
    args: [...args],
    options: {
      programs: { type: 'string', default: 'kube-proxy-ts' },
      backends: { type: 'string', default: allBackends.join() },
      cases: { type: 'string', default: allCases.join() },
      services: { type: 'string', default: '5000' },
      endpoints: { type: 'string', default: '10' },
      observe: { type: 'string', default: '10' },
      limit: { type: 'string', default: '120' },
      logs: { type: 'boolean', default: false },
    },
  })
  return {
    programs: parseList(values.programs, allPrograms),
    backends: parseList(values.backends, allBackends),
    cases: parseList(values.cases, allCases),
    size: { services: parseCount(values.services), endpoints: parseCount(values.endpoints) },
    times: { observeMs: 1000 * parseCount(values.observe), limitMs: 1000 * parseCount(values.limit) },
    printsLogs: values.logs,
  }
}

/** Resolves to the cases in which a change was never applied. */
async function runCases(
  program: ProxyProgram,
  backend: KernelBackend,
  { cases, size, times, printsLogs }: DelayOptions,
): Promise<readonly CaseName[]> {
  const failedCases: CaseName[] = []
  let node: DelayNode | undefined
  // The backend whose complete rules the node has. A restart reuses the node of the case before it.
  let installed: KernelBackend | undefined
  try {
    for (const name of cases) {
      const previous = previousBackend(name, backend)
      if (node === undefined || previous === undefined || previous !== installed) {
        await node?.close()
        node = await createDelayNode(size)
        if (previous !== undefined) await node.installRules(previous)
      }
      const { families, log } = await measureDelays(node, {
        program,
        backend,
        isBusy: name.endsWith('-busy'),
        ...times,
      })
      const hasFailed = families.some(({ laterMs }) => laterMs === undefined)
      if (hasFailed) failedCases.push(name)
      installed = hasFailed || name.startsWith('switch') ? undefined : backend
      console.log(`| ${[program, backend, name, ...families.flatMap(printDelays)].join(' | ')} |`)
      if (printsLogs) console.error(log)
    }
    return failedCases
  } finally {
    await node?.close()
  }
}

/** Returns the backend whose rules are in the kernel when a case starts. */
function previousBackend(name: CaseName, backend: KernelBackend): KernelBackend | undefined {
  if (name.startsWith('new')) return undefined
  if (name.startsWith('restart')) return backend
  return backend.startsWith('iptables') ? 'nftables' : 'iptables-nft'
}

function printDelays({ firstMs, laterMs }: FamilyDelays): readonly string[] {
  return [firstMs, laterMs].map((ms) => (ms === undefined ? 'never' : (ms / 1000).toFixed(1)))
}

function parseList<T extends string>(text: string, known: readonly T[]): readonly T[] {
  return text.split(',').map((word) => {
    const found = known.find((name) => name === word)
    if (found === undefined) throw new Error(`expected one of ${known.join(', ')}, found "${word}"`)
    return found
  })
}

function parseCount(text: string): number {
  if (!/^[1-9][0-9]*$/.test(text)) throw new Error(`expected a positive whole number, found "${text}"`)
  return Number(text)
}
