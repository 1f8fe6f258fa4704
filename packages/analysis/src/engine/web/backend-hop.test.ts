import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, gateway, ingress, route, service, streamRoute } from '../../fixtures/objects.ts'

const question = { to: 'http://shop.test', isComplete: true }
const ports = (...list) => service('web', { ports: list })
const two = ports({ name: 'admin', port: 90, targetPort: 9090 }, { name: 'http', port: 80, targetPort: 8080 })

describe('the backend of an Ingress', () => {
  const site = (backend) => ingress('x', [`/ Prefix ${backend}`], {}, { ingressClassName: 'other' })
  const cause = 'fails at service: Ingress x spec.rules[0].http.paths[0].backend.service'

  itAnswers(app('web'), question, [
    ['by the number of its port', [two, site('web 80')], {}, 'reaches web', { backends: ['Deployment web:8080'] }],
    ['by the name of its port', [two, site('web http')], {}, 'reaches web', { backends: ['Deployment web:8080'] }],
    [
      'is called at its endpoints, so kube-proxy has no say',
      [service('web', { internalTrafficPolicy: 'Local' }), site('web')],
      {},
      'reaches web',
    ],
    [
      'does not exist',
      [site('kitchen')],
      {},
      cause,
      { says: /Service default\/kitchen does not exist$/, fix: /create the Service/ },
    ],
    ['may be in other files', [site('kitchen')], { isComplete: false }, 'unknown at service: Service kitchen'],
    ['is misspelt', [...app('a/wev1'), site('wev')], {}, cause, { says: /Service default\/web$/, fix: /^name web$/ }],
    [
      'lacks the port',
      [two, site('web 81')],
      {},
      cause,
      { says: /no port 81, only 90 \(admin\), 80 \(http\)$/, fix: /one of the Service's ports/ },
    ],
    ['has the port as a targetPort', [two, site('web 8080')], {}, cause, { fix: /^name the Service's port 80$/ }],
    [
      'has one other port',
      [site('web http')],
      {},
      cause,
      { says: /no port http, only 80$/, fix: /^name the Service's port 80$/ },
    ],
    [
      'has the port for UDP',
      [ports({ port: 80, protocol: 'UDP' }), site('web')],
      {},
      cause,
      { says: /no TCP port 80$/ },
    ],
    ['has no port', [service('web', { ports: undefined }), site('web')], {}, cause, { says: /port 80$/ }],
    [
      'is an ExternalName, which needs no port',
      [service('web', { type: 'ExternalName', externalName: 'x.test', ports: [] }), site('web 81')],
      {},
      'unknown at backend: Service web spec.externalName',
      { fix: /x\.test:81/ },
    ],
  ])
})

describe('the backend of a route', () => {
  const edge = gateway('edge', { listeners: [{ name: 'dns', protocol: 'UDP', port: 53 }] })

  itAnswers(app('web'), question, [
    [
      'has the port as a targetPort',
      [gateway('edge'), route('x', [{ backendRefs: [{ name: 'web', port: 8080 }] }])],
      {},
      'fails at service: HTTPRoute x spec.rules[0].backendRefs[0]',
      { fix: /^name the Service's port 80$/ },
    ],
    [
      'has other ports for UDP',
      [edge, ports({ port: 53, protocol: 'UDP' }), streamRoute('UDPRoute', 'web')],
      'shop.test:53/udp',
      'fails at service: UDPRoute web spec.rules[0].backendRefs[0]',
      { says: /no UDP port 80, only 53$/ },
    ],
  ])
})
