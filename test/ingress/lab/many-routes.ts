// The routes of one hostname grow past the size at which their entry is split into parts, change, and shrink again.

import assert from 'node:assert/strict'
import { seeded } from '../../differential/seeded.ts'
import { get, type Lab, until } from './lab.ts'
import { route, times } from './objects.ts'

export const manyHost = 'many.victim.test'

/** Each step has the routes by name, and requests with the name of the route that must take each. */
export function* manyRouteSteps() {
  const { next, pick } = seeded(1)
  const aPath = () => times(1 + Math.floor(next() * 3), () => `/${pick(['a', 'b', 'c', 'd', 'e', 'f'])}`).join('')
  const aMatch = () => ({
    path:
      next() < 0.03
        ? { type: 'RegularExpression', value: `${aPath()}/[ab]` }
        : { type: pick(['Exact', 'PathPrefix']), value: aPath() },
    headers: next() < 0.4 ? [{ name: 'x-a', value: '1' }] : [],
  })
  const ranks = ['Exact', 'RegularExpression', 'PathPrefix']
  const matchesOf = new Map()
  for (const count of [120, 140, 140, 100]) {
    for (const at of times(140, (one) => one)) {
      const name = `r${100 + at}`
      if (at >= count) matchesOf.delete(name)
      else if (!matchesOf.has(name) || next() < 0.05) matchesOf.set(name, times(2, aMatch))
    }
    const ordered = [...matchesOf]
      .flatMap(([name, matches]) => matches.map((match) => ({ name, ...match })))
      .sort(
        (a, b) =>
          ranks.indexOf(a.path.type) - ranks.indexOf(b.path.type) ||
          b.path.value.length - a.path.value.length ||
          b.headers.length - a.headers.length,
      )
    const requests = times(60, () => {
      const [uri, headers] = [aPath() + pick(['', '', '/', '/a']), pick([{}, { 'x-a': '1' }])]
      const takes = ({ path: { type, value }, headers: needed }) =>
        new RegExp(`^${value}${type === 'PathPrefix' ? '(/.*)?' : ''}$`).test(uri) && (!needed[0] || 'x-a' in headers)
      return { uri, headers, name: ordered.find(takes)?.name }
    })
    yield { matchesOf, requests }
  }
}

const routeOf = (name, matches) =>
  route('victim', name, {
    hostnames: [manyHost],
    rules: [
      {
        matches,
        filters: [
          { type: 'RequestHeaderModifier', requestHeaderModifier: { set: [{ name: 'x-route', value: name }] } },
        ],
        backendRefs: [{ name: 'web', port: 80 }],
      },
    ],
  })

export const manyRouteScenarios = {
  'many routes on one hostname keep their precedence while they change': async (lab: Lab) => {
    const all = times(140, (at) => `r${100 + at}`)
    let round = 0
    for (const { matchesOf, requests } of manyRouteSteps()) {
      for (const name of all)
        if (matchesOf.has(name)) lab.apply(routeOf(name, matchesOf.get(name)))
        else lab.remove(routeOf(name, []))
      lab.apply(routeOf('last', [{ path: { type: 'Exact', value: `/round-${++round}` } }]))
      await until(() => get(manyHost, `/round-${round}`), '200 victim')
      assert.equal(/"P\d+ R/.test(await lab.control('/configuration/routes')), matchesOf.size > 128)
      for (const { uri, headers, name = '404' } of requests) {
        const answer = await get(manyHost, uri, headers)
        assert.equal(answer === '200 victim' ? lab.seen.victim.at(-1).headers['x-route'] : answer, name, uri)
      }
    }
    lab.remove(...[...all, 'last'].map((name) => routeOf(name, [])))
  },
}
