import { describe } from 'vitest'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, gateway, route, routeRuleTo } from '../../fixtures/objects.ts'

const question = { to: 'http://shop.test/', isComplete: true }
const http = { name: 'http', protocol: 'HTTP', port: 80 }
const https = { name: 'https', protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'tls' }] } }
const listening = (...listeners) => gateway('edge', { listeners })
const on = (sectionName, rules = [routeRuleTo('web')], name = 'x') =>
  route(name, rules, { parentRefs: [{ name: 'edge', sectionName }] })
const prefix = (value) => ({ path: { type: 'PathPrefix', value } })

describe('a request', () => {
  const named = { ...http, name: 'named', hostname: 'shop.test' }
  const elsewhere = 'at route: HTTPRoute x spec.parentRefs'

  itAnswers([...app('web'), listening(http, https)], question, [
    [
      'gets to the backend of a rule',
      [on('http')],
      {},
      'reaches web',
      {
        path: 'route Gateway edge HTTPRoute x > service Service web > ingress > backend Deployment web',
        shows: /HTTPRoute default\/x spec\.rules\[0\] on Gateway default\/edge leads to Service web\n/,
      },
    ],
    [
      'needs a listener for its scheme',
      [on('https')],
      'http://shop.test:443/',
      'fails at route: Gateway edge spec.listeners',
      { says: /no HTTP listener on port 443 for shop\.test/ },
    ],
    [
      'needs a route on that listener',
      [on('https')],
      {},
      `fails ${elsewhere}`,
      { says: /shop\.test.*listener http of Gateway default\/edge/ },
    ],
    [
      'which other files may have',
      [on('https')],
      { isComplete: false },
      `unknown ${elsewhere}`,
      { fix: /define the HTTPRoute/ },
    ],
    [
      'takes only the listener with the closest hostname',
      [listening(http, named), on('http')],
      {},
      `fails ${elsewhere}`,
      { says: /listener named/ },
    ],
    ['finds no route at all', [listening(named)], {}, 'fails at route: Gateway edge'],
    [
      'finds no rule in the route of its listener',
      [on('https', [routeRuleTo('web')], 'a'), on('http', [routeRuleTo('web', prefix('/a'))])],
      { method: 'PUT', isComplete: false },
      'fails at route: HTTPRoute x spec.rules',
      { says: /PUT \// },
    ],
    [
      'finds a route that is not accepted',
      [on('http', [routeRuleTo('web', prefix('/a'))], 'a'), on('typo')],
      {},
      `fails ${elsewhere}[0]`,
    ],
    [
      'finds no rule, on a Gateway that is not in the files',
      [
        route('x', [routeRuleTo('web', prefix('/a'))], {
          parentRefs: [
            { name: 'far', sectionName: 'a' },
            { name: 'far', sectionName: 'b' },
          ],
        }),
        route('a', [routeRuleTo('web')], { hostnames: ['a.test'], parentRefs: [{ name: 'far' }] }),
      ],
      { isComplete: false },
      'fails at route: HTTPRoute x spec.rules',
      { path: 'route Gateway far > route HTTPRoute x' },
    ],
  ])
})

describe('a filter that is not evaluated', () => {
  const filters = [{ type: 'ExtensionRef', extensionRef: { group: 'x.test', kind: 'Auth', name: 'a' } }]
  const external = [
    { type: 'ExternalAuth', externalAuth: { protocol: 'HTTP', backendRef: { name: 'web', port: 80 }, http: {} } },
  ]
  const header = [{ type: 'RequestHeaderModifier', requestHeaderModifier: { remove: ['a'] } }]
  const open = 'unknown at route: HTTPRoute x spec.rules[0]'

  itAnswers([...app('web'), gateway('edge')], question, [
    [
      'of a rule',
      [route('x', [{ ...routeRuleTo('web'), filters }])],
      {},
      open,
      { says: /Auth a/, backends: ['Deployment web:8080'] },
    ],
    [
      'of a backend',
      [route('x', [{ backendRefs: [{ name: 'web', port: 80, filters: external }] }])],
      {},
      open,
      { says: /ExternalAuth/ },
    ],
    ['may answer without a backend', [route('x', [{ filters }])], {}, open],
    ['is not one that changes a header', [route('x', [{ ...routeRuleTo('web'), filters: header }])], {}, 'reaches web'],
  ])
})

describe.each(['other', 'kubewire'])('a redirect of class %s', (gatewayClassName) => {
  const edge = gateway('edge', { gatewayClassName, listeners: [http, { ...http, name: 'alt', port: 8080 }] })
  const moved = (requestRedirect, ...rules) =>
    route('x', [{ matches: [prefix('/old')], filters: [{ type: 'RequestRedirect', requestRedirect }] }, ...rules])
  const full = { path: { type: 'ReplaceFullPath', replaceFullPath: '/new' } }
  const partial = { path: { type: 'ReplacePrefixMatch', replacePrefixMatch: '/new' } }
  const away = (more = {}) => [moved({ hostname: 'other.test', ...more })]
  const alt = 'http://shop.test:8080/old'

  itAnswers([...app('web'), edge], { ...question, to: 'http://shop.test/old/a?b' }, [
    [
      'keeps the path and query',
      away({ statusCode: 301 }),
      {},
      'reaches',
      { says: /301 to http:\/\/other\.test\/old\/a\?b\n/ },
    ],
    ["keeps the listener's port", away(), alt, 'reaches', { says: /http:\/\/other\.test:8080\/old\n/ }],
    [
      'takes the port of another scheme',
      away({ scheme: 'https' }),
      alt,
      'reaches',
      { says: /https:\/\/other\.test\/old\n/ },
    ],
    [
      'to another path is followed on the same port',
      [
        edge,
        {
          ...moved(full, routeRuleTo('web')),
          spec: { ...moved(full, routeRuleTo('web')).spec, parentRefs: [{ name: 'edge', port: 8080 }] },
        },
      ],
      alt,
      'reaches web',
    ],
    ['to another prefix is followed', [moved(partial, routeRuleTo('web', prefix('/new/a')))], {}, 'reaches web'],
    [
      'to a prefix that no rule has fails',
      [moved(partial)],
      {},
      'fails at route: HTTPRoute x spec.rules',
      { says: /\/new\/a\?b/ },
    ],
    [
      'to a scheme without a listener fails',
      [moved({ scheme: 'https' })],
      {},
      'fails at route: Gateway edge spec.listeners',
    ],
  ])
})
