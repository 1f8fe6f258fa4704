// Runs the leader elections of client-go and of the informer behind the same faults, on kube-apiserver. Each leader has
// a rival from the other library, which meets no fault.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { watchLeadership } from '@kubewire/informer'
import { connectKubeconfig } from '@kubewire/informer/kubeconfig'
import { type RealApiServer, startRealApiServer } from '../../harness/api-server.ts'
import { trustingKubeconfig } from '../../harness/cluster-pki.ts'
import { createNetns } from '../../harness/netns.ts'
import { pollUntil } from '../../harness/poll.ts'
import { mustRun, startProgram } from '../../harness/process.ts'
import { type ElectionFault, electionCases } from './election-cases.ts'
import { type HttpVersion, startElectionFront } from './election-front.ts'
import { type NetworkDelays, startSlowNetwork } from './slow-network.ts'

/** The first term of a candidate. */
interface Term {
  beganMs?: number
  endedMs?: number
}

/** Starts a candidate that records its first term, and resolves to the function that stops it. */
type Library = (kubeconfig: string, lease: string, identity: string, term: Term) => Promise<() => Promise<void>>

interface Result {
  /** From the beginning of the fault. Absent if the leader kept its term. */
  readonly lostAfterMs: number | undefined
  readonly hadTwoLeaders: boolean
  /** The connections that the leader opened during the fault. */
  readonly newConnections: number
}

/** Long enough for the rival to take over an expired Lease. */
const observedMs = 22_000
/** A fault begins 8 s before the renew deadline. */
const latestLossMs = 8000 + 300

/** Prints a table, and resolves to whether all its rows are right. */
export async function compareElections(word: string): Promise<boolean> {
  const selected = Object.entries(electionCases).filter(([name]) => `election: ${name}`.includes(word))
  if (selected.length === 0) return true
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-patience-'))
  const clientGo = await buildClientGo(directory)
  const netns = await createNetns('lease')
  try {
    const api = await startRealApiServer(netns)
    console.log("| A leader's fault | client-go | Kubewire | |\n| --- | --- | --- | --- |")
    let isOk = true
    for (const version of ['HTTP/2', 'HTTP/1.1'] as const) {
      const rows = selected.map(async ([name, fault], at) => {
        await sleep(500 * at)
        const observe = (leader: Library, rival: Library) => observeTerm(api, version, fault, leader, rival)
        const [theirs, ours] = await Promise.all([observe(clientGo, informer), observe(informer, clientGo)])
        const isRight = judge(fault, version, theirs, ours)
        isOk &&= isRight
        return `| ${name}, ${version} | ${printResult(theirs)} | ${printResult(ours)} | ${isRight ? 'ok' : 'NOT OK'} |`
      })
      console.log((await Promise.all(rows)).join('\n'))
    }
    await api.close()
    return isOk
  } finally {
    await netns.close()
    rmSync(directory, { recursive: true })
  }
}

function judge(fault: ElectionFault, version: HttpVersion, theirs: Result, ours: Result): boolean {
  const { endsInTime, keepsConnection } = fault
  if (theirs.hadTwoLeaders || ours.hadTwoLeaders) return false
  // Over HTTP/1.1, each overlapping attempt needs a connection of its own.
  if (keepsConnection && version === 'HTTP/2' && ours.newConnections > 0) return false
  if (ours.lostAfterMs === undefined) return endsInTime !== false
  const mustKeep = endsInTime ?? theirs.lostAfterMs === undefined
  return !mustKeep && ours.lostAfterMs < latestLossMs
}

async function observeTerm(
  api: RealApiServer,
  version: HttpVersion,
  fault: ElectionFault,
  startLeader: Library,
  startRival: Library,
): Promise<Result> {
  const [front, direct] = [await startElectionFront(api, version), await startElectionFront(api, version)]
  let delays: NetworkDelays = {}
  const entrance = fault.network ? await startSlowNetwork(front.port, () => delays) : front
  const lease = `lease-${crypto.randomUUID()}`
  const [leader, rival]: [Term, Term] = [{}, {}]
  const stopLeader = await startLeader(trustingKubeconfig(entrance.url, 'admin'), lease, 'leader', leader)
  await pollUntil(() => leader.beganMs !== undefined, true)
  const stopRival = await startRival(trustingKubeconfig(direct.url, 'admin'), lease, 'rival', rival)
  // client-go renews a new Lease at once. From then on, both renew every 2 s.
  await sleep(3000)
  const faultMs = await front.begin(fault)
  delays = fault.network ?? {}
  const connectionsBefore = entrance.accepted()
  await sleep(observedMs)
  const newConnections = entrance.accepted() - connectionsBefore
  const { endedMs } = leader
  const hadTwoLeaders = rival.beganMs !== undefined && (endedMs === undefined || rival.beganMs < endedMs)
  await Promise.all([stopLeader(), stopRival()])
  for (const server of new Set([entrance, front, direct])) server.close()
  return { lostAfterMs: endedMs === undefined ? undefined : endedMs - faultMs, hadTwoLeaders, newConnections }
}

async function buildClientGo(directory: string): Promise<Library> {
  const program = join(directory, 'leader-election')
  const originals = fileURLToPath(new URL('../../originals', import.meta.url))
  await mustRun({
    program: 'go',
    args: ['build', '-C', originals, '-o', program, './leader-election'],
    timeoutMs: 900_000,
  })
  return async (kubeconfig, lease, identity, term) => {
    const path = join(directory, `${lease}-${identity}`)
    writeFileSync(path, kubeconfig)
    const candidate = startProgram({ program, args: [path, lease, identity] })
    candidate.onLine((line) => record(term, line === 'leading'))
    return () => candidate.stop('SIGKILL')
  }
}

async function informer(...[text, name, identity, term]: Parameters<Library>): ReturnType<Library> {
  const cluster = await connectKubeconfig({ text })
  const leadership = watchLeadership(cluster, { name, namespace: 'default', identity, onError: () => {} })
  leadership.subscribe(({ isLeader }) => record(term, isLeader))
  return () => cluster.close()
}

function record(term: Term, isLeader: boolean): void {
  if (isLeader) term.beganMs ??= performance.now()
  else if (term.beganMs !== undefined) term.endedMs ??= performance.now()
}

function printResult({ lostAfterMs, hadTwoLeaders, newConnections }: Result): string {
  if (hadTwoLeaders) return 'leads beside its rival'
  const term = lostAfterMs === undefined ? 'keeps' : `loses after ${(lostAfterMs / 1000).toFixed(1)} s`
  return `${term}; new connections: ${newConnections}`
}
