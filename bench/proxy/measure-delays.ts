// Starts a proxy while an endpoint keeps changing, and measures when each change reaches new connections.

import { setTimeout as sleep } from 'node:timers/promises'
import type { IpFamily } from '@kubewire/kube-model'
import type { Netns } from '../../test/harness/netns.ts'
import type { DelayNode } from './delay-node.ts'
import type { KernelBackend } from './kernel.ts'
import type { ProxyProgram } from './scene.ts'

export interface DelayCase {
  readonly program: ProxyProgram
  readonly backend: KernelBackend
  /** Whether another program commits to nftables meanwhile. */
  readonly isBusy: boolean
  /** For how long changes are measured once the proxy is ready and has applied one in each IP family. */
  readonly observeMs: number
  readonly limitMs: number
}

/** `undefined` means that a change was never applied. */
export interface FamilyDelays {
  /** From the start of the process until the first change is applied. */
  readonly firstMs: number | undefined
  /** The longest wait of a change after that. */
  readonly laterMs: number | undefined
}

interface Change {
  readonly version: number
  readonly madeMs: number
  /** When a connection first reached this version or a later one. */
  readonly appliedMs: Partial<Record<IpFamily, number>>
}

const families = [4, 6] as const
const probeIntervalMs = 100
const changeIntervalMs = 400
const foreignCommitIntervalMs = 250
/** Changes in this last part of a case are not measured, because they would have too little time. */
const finalShare = 0.1

/** Returns the delays of IPv4 and IPv6, and the proxy's log. */
export async function measureDelays(
  node: DelayNode,
  { program, backend, isBusy, observeMs, limitMs }: DelayCase,
): Promise<{ readonly families: readonly FamilyDelays[]; readonly log: string }> {
  const neighbour = isBusy ? startNeighbour(node.netns) : undefined
  const proxy = node.startProxy(program, backend)
  const startMs = performance.now()
  const elapsedMs = (): number => performance.now() - startMs
  const changes: Change[] = []
  const probe = async (family: IpFamily): Promise<void> => {
    const version = (await node.readVersion(family)) ?? 0
    for (const change of changes) if (change.version <= version) change.appliedMs[family] ??= elapsedMs()
  }
  const probes: Promise<void>[] = []
  const probing = setInterval(() => probes.push(...families.map(probe)), probeIntervalMs)
  // Later changes are not measured. They continue, because the proxy's own commits can be what delays it.
  let cutoffMs = limitMs * (1 - finalShare)
  let isReady = false
  const measured = (): readonly Change[] => changes.filter(({ madeMs }) => madeMs <= cutoffMs)
  try {
    while (elapsedMs() < limitMs && !(elapsedMs() > cutoffMs && measured().every(isApplied))) {
      if (!proxy.isRunning()) throw new Error(`${program} has exited: ${proxy.output().slice(-2000)}`)
      changes.push({ madeMs: elapsedMs(), version: await node.changeEndpoint(), appliedMs: {} })
      await sleep(changeIntervalMs)
      if (isReady || !changes.some(isApplied)) continue
      isReady = await node.isProxyReady()
      if (isReady) cutoffMs = Math.min(cutoffMs, elapsedMs() + observeMs)
    }
    return { families: families.map((family) => summarize(measured(), family)), log: proxy.output() }
  } finally {
    clearInterval(probing)
    await node.killProxy(proxy)
    await Promise.all([neighbour?.stop(), ...probes])
  }
}

function isApplied({ appliedMs }: Change): boolean {
  return families.every((family) => appliedMs[family] !== undefined)
}

function summarize(changes: readonly Change[], family: IpFamily): FamilyDelays {
  const firstMs = changes[0]?.appliedMs[family]
  let laterMs = 0
  for (const { madeMs, appliedMs } of changes) {
    const endMs = appliedMs[family]
    if (firstMs === undefined || endMs === undefined) return { firstMs, laterMs: undefined }
    laterMs = Math.max(laterMs, endMs - Math.max(madeMs, firstMs))
  }
  return { firstMs, laterMs }
}

/** Starts another program's commits. Each adds an element in a form for which nft reads only the names of the tables. */
function startNeighbour(netns: Netns): { stop(): Promise<void> } {
  const nft = netns.start({ program: 'nft', args: ['--interactive'], env: { HOME: '/dev/null' } })
  let count = 0
  const timer = setInterval(() => {
    count += 1
    nft.write(`add table inet agent; add set inet agent peers { type mark; elements = { ${count} }; }\n`)
  }, foreignCommitIntervalMs)
  return {
    async stop() {
      clearInterval(timer)
      await nft.stop('SIGKILL')
      // Adding an existing element is no commit, so empty the set for the next case. This fails if nft never committed.
      await netns.mustRun('nft', ['flush', 'set', 'inet', 'agent', 'peers'])
    },
  }
}
