import { readManifests } from '@kubewire/analysis'
import { expect, it } from 'vitest'
import { createEngine } from './create-engine.ts'

const path = (at, name) => `{path: ${at}, pathType: Prefix, backend: {service: {name: ${name}, port: {number: 80}}}}`
const app = (name, type) => `
apiVersion: apps/v1
kind: Deployment
metadata: {name: ${name}, namespace: shop}
spec:
  selector: {matchLabels: {app: ${name}}}
  template: {metadata: {labels: {app: ${name}}}, spec: {containers: [{name: main, image: main}]}}
---
apiVersion: v1
kind: Service
metadata: {name: ${name}, namespace: shop}
spec: {type: ${type}, selector: {app: ${name}}, ports: [{port: 80}]}
---`
const text = `${app('web', 'ClusterIP')}${app('old', 'ClusterIP')}${app('db', 'LoadBalancer')}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: front, namespace: shop}
spec:
  ingressClassName: nginx
  rules: [{host: shop.example.org, http: {paths: [${path('/', 'web')}, ${path('/', 'old')}, ${path('/blog', 'blog')}]}}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: db, namespace: shop}
spec: {podSelector: {matchLabels: {app: db}}, ingress: [{from: [{podSelector: {matchLabels: {app: web}}}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: wiki, namespace: shop}
spec: {parentRefs: [{name: edge}], hostnames: [wiki.example.org], rules: [{backendRefs: [{name: wiki, port: 80}]}]}
`
const document = {
  source: 'files',
  isCluster: false,
  generation: 1,
  objects: readManifests([{ name: 'shop.yaml', text }]).objects,
  others: [],
  problems: [],
  positions: [],
  today: '2030-01-01',
  flags: { 'cluster-cidr': [], 'masquerade-all': false },
}
const engine = createEngine(document)
const serviceNamed = (name) => engine.summary.services.find(({ ref }) => ref.name === name)

it.each([
  ['an Ingress path', 'web', 'reaches'],
  ['a path to a Service that is not in the files', 'blog', 'unknown'],
  ['a route to a Service that is not in the files', 'wiki', 'unknown'],
  ['a load balancer and its node port that a policy closes', 'db', 'fails', 'fails'],
])('the map marks %s', async (_, name, ...verdicts) => {
  const { marks } = await engine.surveyService(serviceNamed(name))
  expect(marks.map((one) => one.verdict)).toEqual(verdicts)
})

it('lists no path that another rule takes', () => {
  expect(serviceNamed('old').entryPoints).toEqual([])
})

it('does not call a way working if its URL reaches another Service', async () => {
  const { marks } = await engine.surveyService({
    ...serviceNamed('old'),
    entryPoints: serviceNamed('web').entryPoints,
  })
  expect(marks).toMatchObject([{ verdict: 'unknown' }])
})

it('shows no address or readiness that the files do not state', async () => {
  const shown = JSON.stringify([
    engine.summary,
    engine.findObject(serviceNamed('web').ref),
    ...(await Promise.all(
      [
        { kind: 'explain', from: 'deploy/shop/old', to: 'http://web' },
        { kind: 'name', name: 'web.shop.svc.cluster.local', type: 'A', client: '' },
        { kind: 'url', method: 'GET', url: 'http://shop.example.org/', headers: [] },
        { kind: 'connection', from: '192.0.2.99', to: 'service/shop/web', protocol: '', node: '' },
      ].map(async (traceRequest) => {
        const { headline, remarks, diagram, explanation } = await engine.trace(traceRequest)
        return [headline, remarks, diagram.cards.map(({ id: _, ...card }) => card), explanation]
      }),
    )),
  ])
  expect(shown).toContain('Answers ‹IP of shop/web›')
  expect(shown.match(/.{30}(?:\b10(?:\.\d+){3}|isReady|\d ready).{10}/g)).toBeNull()
})

it.each([
  ['/.well-known', '/.well-known'],
  ['/a\\.b/.*', '/a.b/x'],
])('asks for the path %s as %s', (written, asked) => {
  const { objects } = readManifests([
    { name: 'a.yaml', text: text.replace('/blog, pathType: Prefix', `'${written}', pathType: ImplementationSpecific`) },
  ])
  const { services } = createEngine({ ...document, objects }).summary
  expect(services.find(({ ref }) => ref.name === 'blog').entryPoints[0].url).toBe(`http://shop.example.org${asked}`)
})

it('counts what the map shows, and says what was not rendered', () => {
  const skipped = [
    { name: 'Application argocd/a', reason: 'release' },
    { name: 'notes.yaml', reason: 'not-manifest' },
  ]
  const { counts, services, skippedInputLines } = createEngine({ ...document, skipped }).summary
  expect(Object.fromEntries(counts)).toMatchObject({ namespaces: 1, services: services.length })
  expect(skippedInputLines).toEqual([expect.stringContaining('not rendered: 1 (Application argocd/a)')])
})

it.each([
  ['the same Service', 'web', 'reaches', /^The configuration allows it/],
  ['another Service', 'old', 'unknown', /^May not reach Service shop\/web/],
])('marks a path that a second directory routes to %s', async (_, other, verdict, headline) => {
  const front = (name) => `{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: front, namespace: shop},
    spec: {ingressClassName: nginx, rules: [{host: shop.example.org, http: {paths: [${path('/', name)}]}}]}}`
  const { objects, problems } = readManifests([
    { name: 'apps/a.yaml', text: app('web', 'ClusterIP') + app('old', 'ClusterIP') },
    { name: 'a/a.yaml', text: front(other) },
    { name: 'b/a.yaml', text: front('web') },
  ])
  const placements = ['apps', 'apps', 'apps', 'apps', 'a', 'b'].map((directory) => ({ directory }))
  const split = createEngine({ ...document, objects, problems, placements })
  const web = split.summary.services.find(({ ref }) => ref.name === 'web')
  expect((await split.surveyService(web)).marks).toMatchObject([{ verdict }])
  const request = { kind: 'explain', from: '', to: web.entryPoints[0].url, service: 'shop/web' }
  expect((await split.trace(request)).headline).toMatch(headline)
})
