// Measures the time to the first rules of kube-proxy and kube-proxy-ts behind each fault. kube-proxy-ts may take 1.25
// times as long plus two seconds, with no more lists.

import { originalBinary } from '../../harness/api-server.ts'
import { bundleDaemon } from '../../harness/daemon.ts'
import { createNetns, type Netns } from '../../harness/netns.ts'
import { cases, type Fault } from './cases.ts'
import { frontPort } from './faulty-front.ts'

interface Result {
  /** Absent if no rules came. */
  readonly seconds?: number
  readonly lists: number
  readonly log?: string
}

/** Prints a table, and resolves to whether all its rows are right. */
export async function compareFirstRules(word: string): Promise<boolean> {
  const selected = Object.entries(cases).filter(([name]) => name.includes(word))
  if (selected.length === 0) return true
  const ourCommand = [process.execPath, await bundleDaemon('kube-proxy-ts')]
  console.log('| Fault | kube-proxy | kube-proxy-ts | |\n| --- | --: | --: | --- |')
  let areAllOk = true
  for (const [name, fault] of selected) {
    const [theirs, ours] = await Promise.all([
      measure(name, fault, [originalBinary('kube-proxy')]),
      measure(name, fault, ourCommand),
    ])
    const isInTime = ours.seconds !== undefined && ours.seconds <= 1.25 * (theirs.seconds ?? Number.NaN) + 2
    const isOk = isInTime && ours.lists <= theirs.lists
    console.log(`| ${name} | ${printResult(theirs)} | ${printResult(ours)} | ${isOk ? 'ok' : 'NOT OK'} |`)
    for (const { log } of [theirs, ours]) if (log) console.error(log)
    areAllOk &&= isOk
  }
  return areAllOk
}

async function measure(name: string, fault: Fault, command: readonly string[]): Promise<Result> {
  const child = await bundleDaemon('test/informer/patience/measure-child.ts')
  const addresses = {
    none: ['192.0.2.1'],
    silent: ['192.0.2.1', '192.0.2.2'],
    unroutable: ['192.0.2.1', '2001:db8::1'],
  }[fault.otherAddress ?? 'none']
  const netns = await createNetns('wait', { hosts: addresses.map((address) => `${address} api.invalid\n`).join('') })
  try {
    await netns.addAddresses(['192.0.2.1', '192.0.2.2'])
    await dropPackets(netns, fault)
    return JSON.parse(await netns.mustRun(process.execPath, [child, name, ...command], { timeoutMs: 200_000 }))
  } finally {
    await netns.close()
  }
}

async function dropPackets(netns: Netns, { otherAddress, delayMs }: Fault): Promise<void> {
  const syn = `tcp dport ${frontPort} tcp flags syn`
  const rules = []
  if (otherAddress === 'silent') rules.push(`ip daddr 192.0.2.1 ${syn} drop`)
  if (delayMs) rules.push(`${syn} tcp sport != @seen add @seen { tcp sport } drop`)
  const input = `table ip faults {
    set seen { type inet_service; flags dynamic; }
    chain input { type filter hook input priority 0; ${rules.map((rule) => `${rule};`).join(' ')} }
  }`
  await netns.mustRun('nft', ['-f', '-'], { input })
}

function printResult({ seconds, lists }: Result): string {
  return `${seconds === undefined ? 'no rules' : `${seconds.toFixed(1)} s`}, ${lists} ${lists === 1 ? 'list' : 'lists'}`
}
