import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, deployment, node, object, peer, policy } from '../../fixtures/objects.ts'

const base = [...app('web'), deployment('client')]
const question = { from: 'deploy/client', to: 'svc/web:80' }
const portsOf = (ports) => ports.map((port) => (typeof port === 'object' ? port : { port }))
const rule = (name, ...ports) => ({ from: [typeof name === 'string' ? peer(name) : name], ports: portsOf(ports) })
const admitting = (...ingress) => policy('p', 'web', { ingress })
const leaving = (...egress) => policy('out', 'client', { policyTypes: ['Egress'], egress })
const metrics = rule({ namespaceSelector: {} }, 9090)
const deny = policy('deny', '')
const at = (field) => `fails at ingress: NetworkPolicy p spec.${field}`
const isolated = 'fails at ingress: NetworkPolicy deny spec.ingress'

describe('a connection is allowed', () => {
  itAnswers(base, question, [
    [
      'without a policy',
      [],
      {},
      'reaches web',
      {
        shows: /no NetworkPolicy restricts egress of Deployment default\/client\n.*ingress of Deployment default\/web/,
      },
    ],
    [
      'by the rule that has both the client and the port',
      [admitting(rule('client', 81), rule('other', 8080), rule('client', 8080))],
      {},
      'reaches web',
      {
        path: 'service Service web > egress > ingress NetworkPolicy p > backend Deployment web',
        shows: /spec\.ingress\[2\] allows TCP 8080 from Deployment default\/client/,
      },
    ],
    [
      'by a rule for egress',
      [leaving({ to: [peer('web')] })],
      {},
      'reaches web',
      { shows: /spec\.egress\[0\] allows TCP 8080 to Deployment default\/web/ },
    ],
    [
      "from the Pod's own node",
      [node('one', '10.0.0.1'), deployment('web', { pod: { nodeName: 'one' } }), deny],
      { from: 'node/one' },
      'reaches web',
      { shows: /own node/ },
    ],
  ])
})

describe('a connection is not decided', () => {
  itAnswers(base, question, [
    [
      'by a misspelt field',
      [admitting({ form: [peer('other')] })],
      {},
      'unknown at ingress: NetworkPolicy p',
      { says: /TCP 8080 from .*form/, fix: /correct the field/ },
    ],
    [
      'by one on a cluster',
      [admitting({ form: [peer('other')] })],
      { isCluster: true },
      'unknown at ingress: NetworkPolicy p',
      { fix: /correct the field/ },
    ],
    ['by policies that RBAC hides', [], { hiddenKinds: ['NetworkPolicy'] }, 'unknown at egress', { fix: /permission/ }],
    [
      'by policies that are not rendered',
      [],
      { skipped: [{ name: 'x', reason: 'release', policiesIn: '*' }] },
      'unknown at egress',
      { fix: /that object/ },
    ],
    [
      'for a node that may run the Pod',
      [node('one', '10.0.0.1'), deny],
      { from: 'node/one' },
      'unknown at ingress: NetworkPolicy deny',
    ],
  ])
})

describe('the cause of a denial, where a policy allows', () => {
  const namespace = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'default' } } }
  const misspelt = (key, ...ingress) => policy(key, 'wub', { ingress })
  const labelled = deployment('web', { labels: { app: 'web', tier: 'front' } })

  itAnswers(base, question, [
    [
      'nothing',
      [deny],
      {},
      isolated,
      { says: /denies TCP 8080 from .*client for .*web\n.*isolates Deployment default\/web/ },
    ],
    [
      'nothing, beside a mesh policy',
      [deny, object('security.istio.io/v1 AuthorizationPolicy', 'istio-system/a', {})],
      {},
      isolated,
    ],
    ['nothing that is close', [policy('a', '', { ingress: [rule('other', 81)] }), deny], {}, isolated],
    ['only that', [admitting(rule('other', 81))], {}, at('ingress')],
    [
      "the Service's port",
      [admitting(rule('other', 8080), rule('client', 81, 80))],
      {},
      at('ingress[1].ports'),
      { says: /80 is the Service's port/, fix: /^replace port 80 with 8080$/ },
    ],
    [
      "the Service's port to everyone",
      [admitting(rule('other', 8080), { ports: [{ port: 80 }] })],
      {},
      at('ingress[1].ports'),
    ],
    [
      'the client on other ports',
      [admitting(rule('other', 8080), rule('client', { port: 81, endPort: 90 }, 91, { protocol: 'UDP' }))],
      {},
      at('ingress[1].ports'),
      { says: /only TCP 81-90, TCP 91, UDP all, not TCP 8080$/, fix: /^add to its spec\.ingress/ },
    ],
    [
      "the client's namespace on another port",
      [admitting(rule('other', 8080), rule(namespace, 81))],
      {},
      at('ingress[1].ports'),
    ],
    [
      "the client's range on another port",
      [
        admitting(
          { ...rule('other', 8080) },
          { from: [{ namespaceSelector: {} }, { ipBlock: { cidr: '10.0.0.0/8' } }], ports: [{ port: 81 }] },
        ),
      ],
      { from: '10.0.0.9', isComplete: true },
      at('ingress[1].ports'),
    ],
    ['the client on port 53', [admitting(rule('client', 53))], {}, at('ingress[0].ports')],
    ['everyone on port 53 and another', [admitting({ ports: portsOf([53, 81]) })], {}, at('ingress[0].ports')],
    ['only metrics', [admitting(metrics)], {}, at('ingress[0].ports')],
    [
      'another client, beside metrics',
      [admitting(metrics, rule('other', 8080))],
      {},
      at('ingress[1].from'),
      { says: /no peer matches Deployment default\/client$/ },
    ],
    [
      'two other clients, one for this port',
      [admitting(rule('a', 81), rule('b'), rule('c', 8080))],
      {},
      at('ingress[2].from'),
    ],
    ['two other clients, one for any port', [admitting(rule('a', 81), rule('b'))], {}, at('ingress[1].from')],
    [
      'a misspelt client',
      [admitting({ from: [{ ipBlock: { cidr: '192.0.2.0/24' } }, peer('cliant')] })],
      {},
      at('ingress[0].from'),
      { says: /which has app=client$/ },
    ],
    [
      'Pods, for a client that is none',
      [admitting(rule('other'))],
      { from: '10.0.0.9', isComplete: true },
      at('ingress[0].from'),
      { says: /matches 10\.0\.0\.9$/ },
    ],
    ["another client, under client-node's _from", [admitting({ _from: [peer('other')] })], {}, at('ingress[0].from')],
    [
      'the client, with a misspelt podSelector',
      [deny, misspelt('p', rule('other'), rule('client'))],
      {},
      at('podSelector'),
      { says: /\n.*app=web$/, fix: /^select app=web$/ },
    ],
    [
      'the client, with one of two labels misspelt',
      [
        labelled,
        deployment('back', { labels: { app: 'back', tier: 'front' } }),
        deny,
        policy('p', '', { podSelector: { matchLabels: { tier: 'front', app: 'wub' } }, ingress: [rule('client')] }),
      ],
      {},
      at('podSelector'),
      { fix: /^select app=web$/ },
    ],
    ['the client, to another Pod', [deny, policy('p', 'other', { ingress: [rule('client')] })], {}, isolated],
    ['another client, with a misspelt podSelector', [deny, misspelt('p', rule('other'))], {}, isolated],
    ['another port, with a misspelt podSelector', [deny, misspelt('p', rule('client', 81))], {}, isolated],
    ['everyone, with a misspelt podSelector in another namespace', [deny, misspelt('far/p', {})], {}, isolated],
    [
      'egress only for DNS',
      [leaving({ ports: [{ port: 53, protocol: 'UDP' }] })],
      {},
      'fails at egress: NetworkPolicy out spec.egress',
    ],
    [
      'egress to another Pod',
      [leaving({ to: [peer('other')] })],
      {},
      'fails at egress: NetworkPolicy out spec.egress[0].to',
      { says: /matches Deployment default\/web$/ },
    ],
    [
      'nothing at either end',
      [leaving(), admitting()],
      {},
      'fails at egress: NetworkPolicy out spec.egress',
      { shows: /also: NetworkPolicy default\/p spec\.ingress/ },
    ],
  ])
})

describe('the steps', () => {
  const byLabel = { namespaceSelector: { matchLabels: { team: 'a' } } }
  itAnswers(base, question, [
    [
      'show each rule of each policy',
      [deny, admitting(rule('client', 81), rule('other', 8080))],
      {},
      at('ingress[0].ports'),
      {
        shows:
          /default\/deny.*has no rule\n +NetworkPolicy default\/p.*selects the Pod\n +spec\.ingress\[0\].*peers match; ports do not match\n +spec\.ingress\[1\].*peers do not match; ports match\n/,
      },
    ],
    [
      'say what a rule depends on',
      [admitting(rule(byLabel))],
      {},
      'unknown at ingress: NetworkPolicy p',
      { shows: /peers may match \(.*label team/ },
    ],
  ])
})
