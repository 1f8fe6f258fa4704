// What the Ingress specification says, for the nginx simulation and for other controllers.
import { describe, expect, it } from 'vitest'
import { explain } from '../../explain/explain.ts'
import { itAnswers } from '../../fixtures/it-answers.ts'
import { app, ingress } from '../../fixtures/objects.ts'

const apps = [...app('a'), ...app('b'), ...app('c')]
const defaultBackend = { service: { name: 'c', port: { number: 80 } } }
const noPath = 'fails at route: Ingress x spec.rules'
const backendOf = (at) => `fails at service: Ingress x spec.rules[0].http.paths[${at}].backend.service`

describe.each(['nginx', 'traefik'])('under class %s', (ingressClassName) => {
  const site = (paths, more = {}, name = 'x') => ingress(name, paths, {}, { ingressClassName, ...more })
  const hosts = Object.entries({ c: '', b: '*.shop.test', a: 'www.shop.test' }).map(([name, host]) =>
    site([`/ Prefix ${name}`], { host }, name),
  )
  const paths = [
    [['/ Exact a', '/ Prefix b'], '/cart', 'reaches b'],
    [['/ Prefix b', '/ Exact a'], '/', 'reaches a'],
    [['/ Exact a', '/ Prefix b'], '/', 'reaches a'],
    [['/ Exact a'], '/cart', noPath],
    [['/api Exact a', '/api Prefix b'], '/api/v1', 'reaches b'],
    [['/api Prefix b', '/api Exact a'], '/api?x=1', 'reaches a'],
    [
      ['/ Prefix a', '/api Prefix b', '/api/v1 Prefix c'],
      '/api/v2',
      'reaches b',
      { shows: /Ingress default\/x path \/api leads to Service b\n/ },
    ],
    [['/api Prefix b', '/ Prefix a'], '/api', 'reaches b'],
    [['/ Prefix a', '/api/ Prefix b'], '/api/x', 'reaches b'],
    [['/ Prefix a', '/api Prefix b'], '/apiary', 'reaches a'],
    [['/api Prefix b', '/b Exact a'], '/cart', noPath, { says: /\/cart.*\n.* \/api \(Prefix\), \/b \(Exact\)$/ }],
    [['/ Exact gone', '/ Prefix b'], '/', backendOf(0)],
    [['/ Exact a', '/ Prefix b 81'], '/cart', backendOf(1)],
    [['/a Prefix gone', '/b Prefix gone'], '/b', backendOf(1)],
    [['/a ImplementationSpecific a'], '/a', 'reaches a'],
  ]

  itAnswers(apps, { to: 'http://shop.test/', isComplete: true }, [
    ...paths.map(([written, path, ...answer]) => [
      `${written.join(', ')} for ${path}`,
      [site(written)],
      `http://shop.test${path}`,
      ...answer,
    ]),
    [
      'the default backend takes what no path does',
      [site(['/a Exact a'], { defaultBackend })],
      {},
      'reaches c',
      { shows: /path \(default\) leads to Service c/ },
    ],
    ['and nothing else', [site(['/ Exact a'], { defaultBackend })], {}, 'reaches a'],
    ['alone, it takes every host', [site([], { rules: undefined, defaultBackend })], {}, 'reaches c'],
    [
      'it may not exist',
      [site([], { rules: [], defaultBackend: { service: { name: 'gone', port: { number: 80 } } } })],
      {},
      'fails at service: Ingress x spec.defaultBackend.service',
    ],
    ['an exact host goes first', hosts, 'http://www.shop.test', 'reaches a'],
    ['then a wildcard', hosts, 'http://app.shop.test', 'reaches b'],
    ['which stands for one label', hosts, 'http://a.b.shop.test', 'reaches c'],
    [
      'a host without paths answers 404',
      [site([], { rules: [{ host: 'shop.test' }, ...site(['/ Prefix a'], { host: 'other.test' }).spec.rules] })],
      {},
      noPath,
      { says: /none$/ },
    ],
    [
      'the cause is the rule for this host',
      [
        site([], {
          rules: ['other.test', 'shop.test'].flatMap((host) => site(['/ Prefix gone'], { host }).spec.rules),
        }),
      ],
      {},
      backendOf(0).replace('rules[0]', 'rules[1]'),
    ],
  ])
})

it.each(['nginx', 'traefik'])(
  'follows an Ingress of class %s that is edited between two calls',
  async (ingressClassName) => {
    const site = ingress('x', ['/ Prefix a'], {}, { ingressClassName, host: 'www.shop.test' })
    const question = { to: 'http://www.shop.test/' }
    await explain([...apps, site], question)
    site.spec.rules[0].http.paths[0].path = '/api'
    const edited = await explain([...apps, site], question)
    expect(edited.verdict).toBe('fails')
    expect(edited).toEqual(await explain(structuredClone([...apps, site]), question))
  },
)
