import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, deployment, ingress, peer, pod, policy, service } from '../../fixtures/objects.ts'

const base = [...app('web'), deployment('client')]
const question = { from: 'deploy/client', to: 'svc/web:80', isComplete: true }
const exactly = (text) => ({ fix: new RegExp(`^${text.replaceAll(/[.[\]{}()]/g, '\\$&')}$`) })
const pods = (labels) => `podSelector: {matchLabels: {${labels}}}`
const inNamespace = (name) => `namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: ${name}}}`
const rule = (from, port = 'protocol: TCP, port: 8080') => `{from: [{${from}}], ports: [{${port}}]}`
const addRule = (...parts) => `add to its spec.ingress the rule ${rule(...parts)}`
const addPolicy = (direction, own, text) =>
  `add a NetworkPolicy in namespace default with the spec {${pods(own)}, policyTypes: [${direction}], ${direction.toLowerCase()}: [${text}]}`
const denied = 'fails at ingress: NetworkPolicy deny spec.ingress'

describe('the fix of a denial', () => {
  const fromClient = rule(pods('app: client'))
  const shared = { podSelector: { matchLabels: { team: 'a' } } }
  const team = (name) => deployment(name, { labels: { team: 'a', app: name } })
  const out = policy('deny', '', { policyTypes: ['Egress'] })
  const dns = `{to: [{${inNamespace('kube-system')}, ${pods('k8s-app: kube-dns')}}], ports: [{protocol: UDP, port: 53}, {protocol: TCP, port: 53}]}`

  itAnswers(base, question, [
    [
      'is a rule, in a policy for this workload alone',
      [policy('deny', 'web')],
      {},
      denied,
      exactly(addRule(pods('app: client'))),
    ],
    [
      'keeps the rules that are there',
      [...app('old'), policy('deny', 'web', { ingress: [{ from: [peer('old')] }] })],
      {},
      `${denied}[0].from`,
      exactly(addRule(pods('app: client'))),
    ],
    [
      'is a new policy beside one for all Pods, even if there is no other yet',
      [deployment('far/job'), deployment('client', { labels: { app: 'web' } }), policy('deny', '')],
      { from: 'deploy/job', to: 'svc/default/web' },
      denied,
      exactly(addPolicy('Ingress', 'app: web', rule(`${inNamespace('far')}, ${pods('app: job')}`))),
    ],
    [
      'is a new policy beside one for other Pods too',
      [team('web'), team('other'), policy('deny', '', shared)],
      {},
      denied,
      exactly(addPolicy('Ingress', 'app: web', fromClient)),
    ],
    [
      'selects the destination as its Service does',
      [team('web'), service('web', { selector: { team: 'a' } }), policy('deny', '')],
      {},
      denied,
      exactly(addPolicy('Ingress', 'team: a', fromClient)),
    ],
    [
      'for egress names the destination',
      [out],
      {},
      'fails at egress: NetworkPolicy deny spec.egress',
      exactly(addPolicy('Egress', 'app: client', rule(pods('app: web')).replace('from', 'to'))),
    ],
    [
      'for DNS allows TCP too',
      [out],
      'web:80',
      'fails at dns: NetworkPolicy deny spec.egress',
      exactly(addPolicy('Egress', 'app: client', dns)),
    ],
  ])
})

describe('the fix names', () => {
  const client = (labels) => deployment('client', { labels })
  const site = ingress('x', ['/ Prefix web'], {}, { ingressClassName: 'other' })
  const direct = (port) => `10.1.0.5:${port}`

  itAnswers([...base, pod('web-1', '10.1.0.5'), policy('deny', 'web')], question, [
    [
      'a client by the label that names it',
      [client({ team: 'a', 'app.kubernetes.io/name': 'x', env: 'b' })],
      {},
      denied,
      exactly(addRule(pods('app.kubernetes.io/name: x'))),
    ],
    [
      'not by a label that only looks like that',
      [client({ myapp: 'a', apps: 'b', name: 'x' })],
      {},
      denied,
      exactly(addRule(pods('name: x'))),
    ],
    [
      'as many labels as tell it from others',
      [client({ app: 'shop', team: 'a', part: 'front' }), deployment('back', { labels: { app: 'shop', team: 'a' } })],
      {},
      denied,
      exactly(addRule(pods('app: shop, part: front'))),
    ],
    [
      'no label that changes with a rollout',
      [client({ 'pod-template-hash': 'abc', 'controller-uid': 'x', guide: 'a' })],
      {},
      denied,
      exactly(addRule(pods('guide: a'))),
    ],
    [
      'no empty selector for a client without labels',
      [client({ version: 'v1' })],
      {},
      denied,
      { fix: /^give default\/client-0 a label.*TCP 8080/ },
    ],
    [
      'an IPv4 address',
      [],
      { from: '192.0.2.7', to: direct(8080) },
      denied,
      exactly(addRule('ipBlock: {cidr: "192.0.2.7/32"}')),
    ],
    [
      'an IPv6 address',
      [],
      { from: '2001:db8::7', to: direct(8080) },
      denied,
      exactly(addRule('ipBlock: {cidr: "2001:db8::7/128"}')),
    ],
    [
      'a placeholder for an unknown address',
      [],
      { from: '', to: direct(8080) },
      denied,
      { fix: /^not tried, since ITS-RANGE .*\{cidr: ITS-RANGE\}/ },
    ],
    [
      'a placeholder for a controller that is not in the input',
      [site],
      { from: '', to: 'http://shop.test' },
      denied,
      { fix: /^not tried, since ITS-NAMESPACE .*name: ITS-NAMESPACE\}/ },
    ],
    [
      'only UDP for another port than 53',
      [],
      direct('123/udp'),
      denied,
      exactly(addRule(pods('app: client'), 'protocol: UDP, port: 123')),
    ],
    ['only TCP for TCP 53', [], direct(53), denied, exactly(addRule(pods('app: client'), 'protocol: TCP, port: 53'))],
  ])
})
