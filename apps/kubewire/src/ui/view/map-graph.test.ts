import { expect, it } from 'vitest'
import { layoutMap } from './layout-map.ts'
import { buildMapGraph } from './map-graph.ts'

const ref = (kind, key) => ({ kind, namespace: key.split('/')[0], name: key.split('/')[1] })
const caller = (name, access = 'allowed') => ({ name, access, scope: 'workload', example: ref('Deployment', name) })
const service = (key, callers, url) => ({
  ref: ref('Service', key),
  workloads: [ref('Deployment', key)],
  called: [{ ports: ['80/TCP'], callers }],
  entryPoints: url ? [{ url, host: 'a.test', path: '/' }] : [],
  marks: [{ verdict: 'reaches' }],
})
const shop = [
  service('shop/web', [caller('shop/job', 'denied')], 'http://a.test/'),
  ...['ads', 'mail', 'cart'].map((name) => service(`shop/${name}`, [caller('shop/web')])),
  service('data/db', [caller('shop/cart'), caller('shop/job', 'not known')]),
]
const told = ({ boxes, arrows }) => {
  const name = (id) =>
    boxes
      .find((box) => box.id === id)
      .lines.map(({ text }) => text)
      .join(' ')
  return arrows.map(({ from, to, verdict }) => `${name(from)} → ${name(to)}: ${verdict}`)
}

it('joins Services with the same callers, unless only one of them may call another', () => {
  const graph = buildMapGraph(shop, () => false)
  expect(told(graph)).toEqual([
    'outside → web a.test/: reaches',
    'web a.test/ → ads mail: reaches',
    'web a.test/ → cart: reaches',
    'cart → db: reaches',
    'job → db: unknown',
  ])
  expect(graph.arrows[3].connection).toEqual({ kind: 'explain', from: 'deploy/shop/cart', to: 'db.data.svc:80' })
})

it('keeps the most open arrow of a folded namespace', () => {
  expect(told(buildMapGraph(shop, (name) => name === 'shop'))).toEqual([
    'outside → 4 Services, 1 published: reaches',
    '4 Services, 1 published → db: reaches',
  ])
})

it('draws 200 Services as ten folded boxes that do not overlap', () => {
  const many = Array.from({ length: 200 }, (_, at) => service(`n${at % 10}/s${at}`, [caller(`n${at % 3}/s${at % 3}`)]))
  const { boxes } = layoutMap(buildMapGraph(many, () => true))
  const overlap = (a, b) =>
    a !== b && a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height
  expect([boxes.length, boxes.some((a) => boxes.some((b) => overlap(a, b)))]).toEqual([10, false])
})

it('puts the outside and the Pods on opposite sides where no Service calls another', () => {
  const open = ['shop/web', 'blog/web'].map((key) =>
    service(key, [{ name: 'any Pod', access: 'allowed' }], 'http://a.test/'),
  )
  const { boxes } = layoutMap(buildMapGraph(open, () => false))
  expect(boxes.toSorted((a, b) => a.x - b.x).map(({ kind }) => kind)).toEqual([
    'outside',
    'services',
    'services',
    'clients',
  ])
})
