// Lists and deletes UDP conntrack entries by running the `conntrack` program, as the fallback for when netlink is
// unavailable. Every `conntrack -D` scans the whole table, so this file minimizes the number of calls.
//
// A UDP flow is stale if its conntrack entry no longer matches the rules, such as when its endpoint was removed. Flows
// are listed and deleted in groups. A group is all flows from any client to one destination (the Service's address
// and port) and one endpoint (which conntrack shows as the source of the replies).

import { type CommandOptions, type CommandResult, runCommand } from '@kubewire/daemon-kit'
import type { TrackedFlow } from '@kubewire/iptables-gen/internal'
import { type IpFamily, parseIp } from '@kubewire/kube-model'
import { type Conntrack, ConntrackError, type FlowGroup } from './conntrack.ts'

interface ListedGroup extends FlowGroup {
  /** The number of groups in the listing that have this destination, including those that are not stale. */
  readonly groupsAtDestination: number
}

const timeoutMs = 60_000
const dumpAttempts = 5
// The maximum number of `conntrack -D` calls per destination in one `remove`, so that other Services are not delayed.
// `remove` returns the groups that it deleted, and its caller lists and removes again if any are left.
const maxCallsPerDestination = 4
/** Captures what the flows of a group share: the original destination and port, and the reply source and port. */
const groupKeyPattern = / dst=(\S+) sport=\d+ dport=(\d+) .*?src=(\S+) dst=\S+ sport=(\d+)/
// Discard the output, because conntrack prints every flow that it deletes.
const discardOutputOptions: CommandOptions = { timeoutMs, onOutputLine: () => {} }

type RunConntrack = (args: readonly string[], options: CommandOptions) => Promise<CommandResult>

const runConntrack: RunConntrack = (args, options) => runCommand('conntrack', args, options)

/** Creates the client. Tests pass `run` to replace the real program. */
export function createConntrackProgram(run: RunConntrack = runConntrack): Conntrack<ListedGroup> {
  const runDeletion = async (args: readonly string[]): Promise<void> =>
    throwIfFailed(args, await run(args, discardOutputOptions))
  return {
    async list(family, isStale) {
      const groups = await listGroups(run, family)
      const groupsByDestination = groupByDestination(groups)
      return groups.filter(isStale).map((group) => ({
        ...group,
        groupsAtDestination: groupsByDestination.get(destinationKeyOf(group))?.length ?? 0,
      }))
    },
    async remove(family, stale) {
      const deleted: ListedGroup[] = []
      // Start with the destinations that need the fewest calls.
      for (const groups of [...groupByDestination(stale).values()].sort((a, b) => a.length - b.length)) {
        const [first] = groups
        const areAllStale = first !== undefined && first.groupsAtDestination === groups.length
        if (areAllStale && groups.length > maxCallsPerDestination) {
          // Without a filter on the endpoint, one call deletes every flow to this destination.
          await runDeletion(deletionArgs(family, first))
          deleted.push(...groups)
          continue
        }
        for (const group of groups.slice(0, maxCallsPerDestination)) {
          const reply = ['--reply-src', group.replySource, '--reply-port-src', String(group.replySourcePort)]
          await runDeletion([...deletionArgs(family, group), ...reply])
          deleted.push(group)
        }
      }
      return deleted
    },
  }
}

/** Lists the UDP flows. Each group is represented by its first flow, with the `count` of its flows. */
async function listGroups(run: RunConntrack, family: IpFamily): Promise<FlowGroup[]> {
  const args = ['-L', '-p', 'udp', '-f', familyArg(family), '-o', 'extended']
  for (let attempt = 1; ; attempt++) {
    // Keyed by the fields that the flows of a group share. Only the first line of each group is kept and parsed.
    const groups = new Map<string, { readonly line: string; count: number }>()
    const onOutputLine = (line: string): void => {
      const key = groupKeyPattern.exec(line)?.slice(1).join() ?? ''
      const group = groups.get(key) ?? { line, count: 0 }
      group.count += 1
      groups.set(key, group)
    }
    const result = await run(args, { timeoutMs, onOutputLine })
    // A listing is interrupted if the table changes while it is read. Retry, and on the last attempt use the partial
    // listing.
    if (isInterrupted(result) && attempt < dumpAttempts) continue
    if (!isInterrupted(result)) throwIfFailed(args, result)
    return [...groups.values()].flatMap(({ line, count }) => parseConntrack(line).map((flow) => ({ ...flow, count })))
  }
}

function destinationKeyOf({ destination, destinationPort }: TrackedFlow): string {
  return `${destination} ${destinationPort}`
}

function groupByDestination<F extends TrackedFlow>(flows: readonly F[]): ReadonlyMap<string, readonly F[]> {
  const lists = new Map<string, F[]>()
  for (const flow of flows) {
    const list = lists.get(destinationKeyOf(flow)) ?? []
    list.push(flow)
    lists.set(destinationKeyOf(flow), list)
  }
  return lists
}

function deletionArgs(family: IpFamily, flow: TrackedFlow): string[] {
  return [
    '-D',
    '-p',
    'udp',
    '-f',
    familyArg(family),
    '--orig-dst',
    flow.destination,
    '--dport',
    String(flow.destinationPort),
  ]
}

/**
 * Parses the output of `conntrack -L -o extended`. The first tuple of a line is the original direction, and the second
 * is the reply direction.
 */
export function parseConntrack(text: string): readonly TrackedFlow[] {
  return text.split('\n').flatMap((line) => {
    const protocol = /^ipv[46]\s+[0-9]+\s+([a-z0-9]+)\s/.exec(line)?.[1]
    const tuples = [...line.matchAll(/src=(\S+) dst=(\S+) sport=([0-9]+) dport=([0-9]+)/g)]
    const [originalTuple, replyTuple] = tuples
    if (protocol === undefined || originalTuple === undefined || replyTuple === undefined) return []
    return [
      {
        protocol,
        source: canonicalIp(originalTuple[1]),
        sourcePort: Number(originalTuple[3]),
        destination: canonicalIp(originalTuple[2]),
        destinationPort: Number(originalTuple[4]),
        replySource: canonicalIp(replyTuple[1]),
        replySourcePort: Number(replyTuple[3]),
      },
    ]
  })
}

function canonicalIp(text: string | undefined): string {
  return parseIp(text ?? '')?.text ?? text ?? ''
}

function familyArg(family: IpFamily): string {
  return family === 4 ? 'ipv4' : 'ipv6'
}

function isInterrupted({ exitCode, stderr }: CommandResult): boolean {
  return exitCode !== 0 && stderr.includes('Interrupted system call')
}

function throwIfFailed(args: readonly string[], { exitCode, stderr }: CommandResult): void {
  // conntrack exits with status 1 and prints this text when no entry matched, which is not an error.
  if (exitCode === 0 || stderr.includes('0 flow entries')) return
  throw new ConntrackError(`conntrack ${args.join(' ')} exited with status ${exitCode}: ${stderr.trim().slice(0, 500)}`)
}
