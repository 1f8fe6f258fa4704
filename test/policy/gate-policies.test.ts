// `diff` against `explain` for NetworkPolicies: after a seeded edit of one field, every connection among all Pods and some
// addresses is asked on both sides. No daemon of Kubewire enforces policies, so the engine's policy hop is the referee.

import { diff, printDiff, readManifests } from '@kubewire/analysis'
import { buildPolicyIndex, podIndex } from '@kubewire/analysis/internal'
import { parseIp } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import { forSeeds } from './for-seeds.ts'
import { object, policy, seededCluster } from './referee-cluster.ts'

const edits = Number(process.env.KUBEWIRE_EDITS ?? 25)
const timeout = 180_000 + 1000 * (edits + Number(process.env.KUBEWIRE_FUZZ_SECONDS ?? 0))
const namespaces = ['tea', 'milk', 'cups']
const addresses = ['203.0.113.5', '198.51.100.7', '198.51.100.200', '169.254.10.10', '172.20.0.1']
const ports = [
  ['TCP', 8080],
  ['TCP', 8081],
  ['TCP', 9000],
  ['TCP', 9050],
  ['TCP', 22],
  ['UDP', 53],
]

const labelled = (app) => ({ matchLabels: { app } })
const peers = [
  { podSelector: labelled('a') },
  { podSelector: labelled('toolbox') },
  { podSelector: {} },
  { podSelector: { matchExpressions: [{ key: 'app', operator: 'In', values: ['b', 'c'] }] } },
  { podSelector: { matchExpressions: [{ key: 'app', operator: 'NotIn', values: ['a'] }] } },
  { namespaceSelector: {} },
  { namespaceSelector: {}, podSelector: labelled('d') },
  { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'milk' } } },
  { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'cups' } }, podSelector: labelled('b') },
  { ipBlock: { cidr: '198.51.100.0/25' } },
  { ipBlock: { cidr: '198.51.100.0/24' } },
  { ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8', '169.254.0.0/16'] } },
  { ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] } },
]
const listed = [
  { port: 8080 },
  { port: 'web' },
  { port: 9000 },
  { port: 9000, endPort: 9100 },
  { port: 53, protocol: 'UDP' },
]

const seededRule = (random) => ({
  peers: [random.pick(peers), ...random.some(peers, 0.08)],
  ports: random.some(listed, 0.3),
})

function seededPolicies(random) {
  return Array.from({ length: 4 }, (_, at) => ({
    key: `${random.pick(namespaces)}/p${at}`,
    app: random.pick(['', 'a', 'b']),
    direction: random.pick(['ingress', 'ingress', 'egress']),
    rules: Array.from({ length: random.integer(1, 2) }, () => seededRule(random)),
  }))
}

/** Changes one field, and returns whether that can only deny more. */
function edit(random, policies) {
  const one = random.pick(policies)
  const rule = random.pick(one.rules)
  const changes = [
    [false, () => rule.peers.push(random.pick(peers))],
    [false, () => rule.peers.splice(0, 1, random.pick(peers))],
    [false, () => rule.peers.splice(0)],
    [false, () => rule.ports.splice(0, 1, random.pick(listed))],
    [false, () => rule.ports.splice(0)],
    [false, () => one.rules.push(seededRule(random))],
    [false, () => Object.assign(one, { app: random.pick(['', 'a', 'b', 'none']) })],
    [false, () => Object.assign(one, { direction: one.direction === 'ingress' ? 'egress' : 'ingress' })],
    [false, () => policies.splice(policies.indexOf(one), 1)],
    [true, () => one.rules.pop()],
    [rule.peers.length > 1, () => rule.peers.pop()],
    [rule.ports.length === 0, () => rule.ports.push(random.pick(listed))],
  ]
  const [onlyTightens, apply] = random.pick(changes)
  apply()
  return onlyTightens
}

function inputOf(cluster, policies) {
  const written = policies.map(({ key, app, direction, rules }) =>
    policy(key, app, {
      policyTypes: [direction === 'ingress' ? 'Ingress' : 'Egress'],
      [direction]: rules.map((rule) => ({ [direction === 'ingress' ? 'from' : 'to']: rule.peers, ports: rule.ports })),
    }),
  )
  return readManifests([...cluster, ...written].map((one) => JSON.stringify(one)).join('\n'))
}

/** Each connection that the policies of both ends allow, as `FROM TO PROTOCOL PORT`. */
function allowedIn(input) {
  const policies = buildPolicyIndex(input, true)
  const pods = podIndex(input.objects).all.map((pod) => [
    `${pod.namespace}/${pod.name}`,
    { kind: 'pod', pod, ip: pod.addresses[0] },
  ])
  const ends = [...pods, ...addresses.map((text) => [text, { kind: 'address', ip: parseIp(text) }])]
  const allowed = new Set()
  for (const [source, from] of ends)
    for (const [destination, to] of ends)
      for (const [protocol, port] of from === to ? [] : ports) {
        const allows = (direction) => policies.decide({ from, to, protocol, port }, direction).verdict === true
        if (allows('egress') && allows('ingress')) allowed.add(`${source} ${destination} ${protocol} ${port}`)
      }
  return allowed
}

it('an edit that admits more is opened, and one that only tightens loses no protection', { timeout }, () =>
  forSeeds(async (random) => {
    const pods = seededCluster(random).filter(
      ({ kind }) => kind === 'Pod' || kind === 'Namespace' || kind === 'Service',
    )
    // No policy names this one, so it stands for everybody.
    const stranger = object('v1 Pod', 'far', 'stranger', {
      spec: { containers: [{ name: 'a' }] },
      status: { podIP: '10.244.9.9' },
    })
    const cluster = [...pods, object('v1 Namespace', undefined, 'far'), stranger]
    const counts = { opened: 0, toEverybody: 0, tightenings: 0 }
    for (let at = 0; at < edits; at++) {
      const policies = seededPolicies(random)
      const before = inputOf(cluster, policies)
      const onlyTightens = edit(random, policies)
      const after = inputOf(cluster, policies)
      const [was, is] = [allowedIn(before), allowedIn(after)]
      const gained = [...is].filter((one) => !was.has(one))
      const result = diff(before, after)
      const report = `edit ${at} gains ${gained.slice(0, 3)} with ${JSON.stringify(policies)}\n${printDiff(result, 'text')}`
      const isForEverybody = gained.some((one) => /far\/stranger|203\.0\.113\.5|169\.254/.test(one))
      if (gained.length > 0) expect(result.opened, report).not.toEqual([])
      if (isForEverybody) expect(result.lostProtections, report).not.toEqual([])
      if (onlyTightens) expect([gained, result.lostProtections, result.opened], report).toEqual([[], [], []])
      counts.opened += Number(gained.length > 0)
      counts.toEverybody += Number(isForEverybody)
      counts.tightenings += Number(onlyTightens)
    }
    if (edits > 25) console.log(JSON.stringify(counts))
    expect(counts.opened).toBeGreaterThan(0)
  }),
)
