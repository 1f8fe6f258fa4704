// `pnpm netpol CHECKOUT`: compares the NetworkPolicy module with the connectivity lists recorded in a checkout of
// np-guard/netpol-analyzer: every pair of workloads and address ranges, on every port at which a policy could change.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readManifests } from '@kubewire/analysis'
import { buildPolicyIndex, podIndex } from '@kubewire/analysis/internal'
import { compareIp, type Ip, parseIp } from '@kubewire/kube-model'

const [checkout = '.'] = process.argv.slice(2)
const lists = join(checkout, 'test_outputs/connlist')
const otherApis =
  /kind: *"?(?:(?:Baseline)?AdminNetworkPolicy|(?:Cluster)?UserDefinedNetwork|NetworkAttachmentDefinition|MultiNetworkPolicy|VirtualMachine)/
const totals = new Map<string, number>()
const count = (what: string): void => void totals.set(what, (totals.get(what) ?? 0) + 1)

for (const file of readdirSync(lists).sort()) {
  const name = /^(.*)_connlist_output\.txt$/.exec(file)?.[1]
  const directory = join(checkout, 'tests', name ?? file)
  if (name === undefined || !existsSync(directory)) continue
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.(?:ya?ml|json)$/.test(path))
    .map((path) => ({ name: path, text: readFileSync(join(directory, path), 'utf8') }))
  if (files.some(({ text }) => otherApis.test(text))) continue
  count('lists')
  compare(name, readManifests(files), readFileSync(join(lists, file), 'utf8'))
}
console.log(Object.fromEntries(totals))
process.exitCode = totals.has('differ') || !totals.has('agree') ? 1 : 0

function compare(list: string, input: ReturnType<typeof readManifests>, text: string): void {
  const recorded = new Map(
    [...text.matchAll(/^(\S+ => \S+) : (.*)$/gm)].map(([, pair = '', ports = '']) => [pair, ports]),
  )
  const policies = buildPolicyIndex(input, true)
  const workloads = new Map(
    podIndex(input.objects).all.map((pod) => {
      const owner =
        pod.ref.kind === 'Pod' ? pod.object.metadata?.ownerReferences?.find(({ controller }) => controller) : undefined
      const { kind = 'Pod', name } = owner === undefined || owner.kind === 'Node' ? pod.ref : owner
      return [`${pod.namespace}/${name}[${kind}]`, { kind: 'pod', pod, ip: pod.addresses[0] } as const]
    }),
  )
  // Each workload has its own division of the addresses, so single addresses are compared: the ends of all ranges.
  const ranges = [...new Set(text.match(/[\d.]+-[\d.]+\[External\]/g))].map((range) => ({
    range,
    ends: range.split(/[-[]/, 2),
  }))
  const edges = new Set(['0.0.0.0', '255.255.255.255', ...ranges.flatMap(({ ends }) => ends)])
  const outside = [...edges].map((edge) => [edge, { kind: 'address', ip: parseIp(edge) }] as const)
  const order = (a: string, b: string): number => compareIp(parseIp(a) as Ip, parseIp(b) as Ip)
  const holding = new Map(
    [...edges].map((end) => [
      end,
      ranges
        .filter(({ ends: [first = '', last = ''] }) => order(first, end) <= 0 && order(end, last) <= 0)
        .map(({ range }) => range),
    ]),
  )
  const namesOf = (end: string): readonly string[] => holding.get(end) ?? [end]
  const numbers = [
    ...`${JSON.stringify(policies.all.map(({ spec }) => spec)).match(/ort":\d+/g)} ${[...recorded.values()]}`.matchAll(
      /\d+/g,
    ),
  ].map(Number)
  const ports = [...new Set([1, ...numbers.flatMap((port) => [port - 1, port, port + 1])])].filter(
    (port) => port > 0 && port < 65_536,
  )
  const shown = new Set<string>()
  for (const pair of recorded.keys())
    for (const end of pair.split(' => '))
      if (!workloads.has(end) && !/External|^\{/.test(end) && shown.size < shown.add(end).size)
        console.log(`${list}: no workload ${end}`)
  for (const [source, from] of [...workloads, ...outside]) {
    for (const [destination, to] of [...workloads, ...outside]) {
      if (source === destination || (from.kind === 'address' && to.kind === 'address')) continue
      const pair = `${source} => ${destination}`
      const listed = namesOf(source).flatMap((a) =>
        namesOf(destination).flatMap((b) => recorded.get(`${a} => ${b}`) ?? []),
      )
      const decide = (port: number, protocol: string) =>
        (['egress', 'ingress'] as const).map((direction) => policies.decide({ from, to, port, protocol }, direction))
      const unrestricted = [decide(1, 'TCP')].find((sides) =>
        sides.every(({ isolatingPolicies }) => isolatingPolicies.length === 0),
      )
      const results = ['TCP', 'UDP', 'SCTP'].flatMap((protocol) =>
        ports.map((port) => {
          const sides = unrestricted ?? decide(port, protocol)
          const doubt = sides.map(({ verdict }) => verdict).find((verdict) => typeof verdict === 'object')?.what
          const isAllowed = !sides.some((side) => side.verdict === false)
          if (isAllowed && doubt !== undefined)
            return /host network/.test(String(doubt)) ? 'unknown: host network' : 'unknown: Pod address'
          if (isAllowed === listed.some((one) => covers(one, protocol, port))) return 'agree'
          const byBlock = sides.some(({ ruleResults }) =>
            ruleResults.some(
              ({ rule, peersMatch }) => peersMatch === true && rule.peers.some(({ ipBlock }) => ipBlock),
            ),
          )
          return isAllowed && byBlock && from.kind === 'pod' && to.kind === 'pod'
            ? 'allowed: an ipBlock contains the Pod'
            : 'differ'
        }),
      )
      const result = results.includes('differ') ? 'differ' : (results.find((one) => one !== 'agree') ?? 'agree')
      count(result)
      if (result !== 'agree' && shown.size < shown.add(result).size)
        console.log(`${list}: ${result}, such as ${pair} : ${listed}`)
    }
  }
}

/** Whether a text such as `TCP 80,8000-8080,UDP 53` has the port. */
function covers(connections: string | undefined, protocol: string, port: number): boolean {
  if (connections === 'All Connections') return true
  const [, ranges = ''] = new RegExp(`${protocol} ([\\d,-]+)`).exec(connections ?? '') ?? []
  return ranges.split(',').some((range) => {
    const [first = 0, last = first] = range.split('-').map(Number)
    return port >= first && port <= last
  })
}
