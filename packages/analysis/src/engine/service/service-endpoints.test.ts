import { itAnswers } from '../../fixtures/it-answers.ts'
import { deployment, endpointSlice, node, pod, policy, service } from '../../fixtures/objects.ts'

const ready = (...addresses) => endpointSlice('web', addresses)
const ofPod = (name, namespace) => ({ addresses: ['192.0.2.5'], targetRef: { kind: 'Pod', name, namespace } })
const ending = { addresses: ['192.0.2.6'], conditions: { ready: false, serving: true, terminating: true } }
const deny = policy('deny', '')
const unseen = 'unknown at ingress: NetworkPolicy deny'

itAnswers([deployment('client'), service('web')], { from: 'deploy/client', to: 'svc/web:80' }, [
  [
    'one endpoint is shown with its port',
    [ready('192.0.2.5')],
    {},
    'reaches web',
    { shows: /1 ready endpoint \(192\.0\.2\.5:8080\)/, backends: [':8080'] },
  ],
  [
    'three are shown',
    [ready('192.0.2.5', '192.0.2.6', '192.0.2.7')],
    {},
    'reaches web',
    { shows: /3 ready endpoints \(\S+, \S+, 192\.0\.2\.7:8080\)/ },
  ],
  [
    'of four, three are shown',
    [ready('192.0.2.5', '192.0.2.6', '192.0.2.7', '192.0.2.8')],
    {},
    'reaches web',
    { shows: /4 ready endpoints \(\S+, \S+, \S+, …\)/ },
  ],
  [
    'an assumed Pod is shown by its name',
    [deployment('web')],
    {},
    'reaches web',
    { shows: /1 assumed endpoint \(web-0:8080\)/ },
  ],
  [
    'a real Pod is shown by its address',
    [deployment('web'), pod('web-9', '10.1.0.5')],
    {},
    'reaches web',
    { shows: /2 ready endpoints \(.*10\.1\.0\.5:8080/ },
  ],
  [
    'a terminating endpoint gets nothing beside a ready one',
    [ready('192.0.2.5', ending), service('web', { clusterIP: 'None' })],
    'svc/web',
    'reaches web',
    { shows: /1 ready endpoint \(192\.0\.2\.5/ },
  ],
  ['a terminating endpoint serves if it is the last', [ready(ending)], {}, 'reaches web'],
  ['an endpoint without an address does not count', [ready({}, '192.0.2.5')], {}, 'reaches web', { shows: /1 ready/ }],
  [
    'a port is matched by name and protocol',
    [
      endpointSlice('web', ['192.0.2.5'], {
        ports: [{ name: 'a', port: 1 }, { port: 2, protocol: 'UDP' }, { port: 3 }],
      }),
    ],
    {},
    'reaches web',
    { backends: [':3'] },
  ],
  [
    'a slice without ports serves none',
    [endpointSlice('web', ['192.0.2.5'], { ports: undefined }), service('web', { selector: undefined })],
    {},
    'fails at backend: Service web spec.ports[0].name',
  ],
  [
    'an endpoint is the Pod that it names',
    [ready(ofPod('db')), pod('db', '10.1.0.5')],
    {},
    'reaches web',
    { backends: ['Pod db:8080'] },
  ],
  [
    'also in another namespace',
    [ready(ofPod('db', 'data')), pod('data/db', '10.1.0.5')],
    {},
    'reaches web',
    { backends: ['Pod data/db:8080'] },
  ],
  [
    'or the Pod that has its address',
    [ready('10.1.0.5'), pod('db', '10.1.0.5')],
    {},
    'reaches web',
    { backends: ['Pod db:8080'] },
  ],
  [
    'a reference to another kind names no Pod',
    [ready({ ...ofPod('db'), targetRef: { kind: 'Node', name: 'db' } }), pod('db', '10.1.0.5'), deny],
    {},
    'reaches web',
  ],
  [
    'a Pod that is not in the input may be selected by a policy',
    [ready(ofPod('gone')), deny],
    {},
    unseen,
    { says: /Pod gone/ },
  ],
  ['so may an address in a Pod range', [ready('10.1.0.5'), deny], { isCluster: true }, unseen, { says: /10\.1\.0\.5/ }],
  [
    "an address outside the nodes' Pod ranges is not",
    [ready('10.1.0.5'), node('one', '10.0.0.1', { podCIDR: '10.244.0.0/16' }), deny],
    {},
    'reaches web',
  ],
  [
    'hidden EndpointSlices follow from the Pods of the namespace',
    [pod('web-1', '10.1.0.5'), pod('far/web-1', '10.1.0.6')],
    { hiddenKinds: ['EndpointSlice'] },
    'reaches web',
    { backends: ['Pod web-1:8080'] },
  ],
])
