import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, deployment, endpointSlice, pod, policy, service } from '../../fixtures/objects.ts'

const base = [deployment('client'), ...app('web')]
const question = { from: 'deploy/client', to: 'svc/web:80' }
const declaring = (...ports) => ({ container: { ports: ports.map((containerPort) => ({ containerPort })) } })

describe('an endpoint whose Pod is not in the input', () => {
  itAnswers([...base, endpointSlice('web', ['10.1.0.5'])], question, [
    [
      'gets the connection',
      [],
      {},
      'reaches web',
      { path: 'service Service web > egress > backend', says: /10\.1\.0\.5:8080/ },
    ],
    ['gets it on a cluster', [], { isCluster: true }, 'reaches web'],
    [
      'may be selected by a policy',
      [policy('deny', 'x')],
      {},
      'unknown at ingress: NetworkPolicy deny',
      { says: /NetworkPolicy default\/deny/, fix: /namespace default/ },
    ],
    [
      'or by one that RBAC hides',
      [],
      { hiddenKinds: ['NetworkPolicy'], from: '10.0.0.9' },
      'unknown at ingress',
      { says: /NetworkPolicy/ },
    ],
    ['but not by one of another namespace', [policy('far/deny', '')], {}, 'reaches web'],
    ['nor by one for egress', [policy('out', 'x', { policyTypes: ['Egress'] })], {}, 'reaches web'],
    [
      'is not known without a Service',
      [],
      '10.1.0.5:8080',
      'unknown at backend',
      { says: /10\.1\.0\.5/, backends: [] },
    ],
  ])
})

describe('a Pod that is not ready', () => {
  const starting = pod('db', '10.1.0.5', { isReady: false })
  const doubt = 'unknown at backend: Pod db status'
  const ending = endpointSlice('web', [
    { addresses: ['10.1.0.5'], conditions: { ready: false, serving: true, terminating: true } },
  ])
  itAnswers([...base, starting], question, [
    ['may not answer at its address', [], '10.1.0.5:8080', doubt, { says: /Pod default\/db.*Running/ }],
    [
      'may not answer behind a Service that publishes it',
      [service('db', { publishNotReadyAddresses: true })],
      'svc/db',
      doubt,
    ],
    ['answers while its EndpointSlice says that it serves', [ending], {}, 'reaches web'],
  ])
})

describe('the port', () => {
  const toPort = (targetPort) =>
    service('web', {
      ports: [
        { name: 'a', port: 80, protocol: 'UDP' },
        { name: 'b', port: 80, targetPort },
      ],
    })
  itAnswers(base, { ...question, to: 'svc/web:80/tcp' }, [
    [
      'is declared',
      [deployment('web', declaring(9000, 8080))],
      {},
      'reaches web',
      { notes: /^$/, says: /Deployment default\/web, TCP port 8080/ },
    ],
    [
      'is assumed if the Pod declares none',
      [deployment('web', declaring())],
      {},
      'reaches web',
      { notes: /Deployment default\/web.*8080/ },
    ],
    [
      'is assumed if an argument mentions it',
      [deployment('web', { container: { args: ['--port=81'] } }), toPort(81)],
      {},
      'reaches web',
      { notes: /port 81/ },
    ],
    [
      'is doubted if the Pod declares others',
      [deployment('web', declaring(8080, 9000)), toPort(81)],
      {},
      'unknown at backend: Service web spec.ports[1].targetPort',
      { says: /port 81 .*8080, 9000/, fix: /use 8080, 9000/ },
    ],
    ["is doubted at the Pod's address", [pod('db', '10.1.0.5')], '10.1.0.5:81', 'unknown at backend: Pod db'],
    [
      'is doubted on localhost, if the Pod declares none',
      [deployment('client', declaring())],
      'localhost:8080',
      'unknown at backend: Deployment client',
      { fix: /Service/ },
    ],
    [
      'is assumed for a Pod that calls its own Service',
      [deployment('web', declaring())],
      { from: 'deploy/web' },
      'reaches web',
    ],
    ["is assumed at another Pod's address", [pod('db', '10.1.0.5', declaring())], '10.1.0.5:81', 'reaches db'],
    [
      'is found on localhost in a job',
      [{ ...deployment('client'), apiVersion: 'batch/v1', kind: 'Job' }],
      { from: 'job/client', to: 'localhost:8080' },
      'reaches client',
    ],
  ])
})

describe('a selector that also finds a Pod with other ports', () => {
  const part = (name, labels, ...ports) =>
    deployment(name, { labels: { app: 'web', ...labels }, ...declaring(...ports) })
  const wide = 'unknown at backend: Service web spec.selector'
  const db = part('db', { team: 'a', part: 'db' }, 5432)
  itAnswers([...base, db], question, [
    [
      'is narrowed by the label that differs',
      [part('web', { team: 'a', part: 'web' }, 9000, 8080)],
      {},
      wide,
      { says: /\n.*default\/db .*default\/web/, fix: /^unless.* select app=web,part=web$/ },
    ],
    [
      'is not narrowed by a label that only one of the right Pods has',
      [part('web', { track: 'old' }, 8080), part('web2', { track: 'new' }, 8080)],
      {},
      wide,
      { fix: /^unless.* select only Deployment default\/web$/ },
    ],
    [
      'is not narrowed by a label that changes with each rollout',
      [part('web', { 'pod-template-hash': 'abc' }, 8080)],
      {},
      wide,
      { fix: /select only/ },
    ],
    [
      'is not at fault if there is none',
      [
        service('web', { selector: undefined }),
        pod('old', '10.1.0.5', declaring(5432)),
        endpointSlice('web', ['10.1.0.5']),
      ],
      {},
      'unknown at backend: Service web spec.ports[0].targetPort',
    ],
  ])
})

describe('a process that is started', () => {
  const started = (container) => deployment('web', { container })
  const bound = 'unknown at backend: Deployment web'
  const beside = (own, other) =>
    deployment('web', {
      pod: {
        containers: [
          { name: 'a', ports: [{ containerPort: 9000 }, { containerPort: 8080 }], args: own },
          { name: 'b', ports: [{ containerPort: 9001 }], args: other },
          { name: 'c', args: other },
        ],
      },
    })
  const local = ['--bind=127.0.0.1']
  itAnswers(base, question, [
    ['on loopback', [started({ args: ['--bind=127.0.0.1:8080'] })], {}, bound, { says: /--bind=127\.0\.0\.1:8080/ }],
    [
      'on loopback, by two words',
      [started({ command: ['serve', '--host'], args: ['localhost'], ports: [] })],
      {},
      bound,
    ],
    [
      'with another port on loopback',
      [started({ args: ['--listen=127.0.0.1:9090', '--db-host=127.0.0.1'] })],
      {},
      'reaches web',
    ],
    ['on loopback, in the container that has the port', [beside(local, [])], {}, bound],
    ['on loopback, in another container', [beside([], local)], {}, 'reaches web'],
    [
      'on loopback, and called there',
      [started({ args: local })],
      { from: 'deploy/web', to: 'localhost:8080' },
      'reaches web',
    ],
  ])
})
