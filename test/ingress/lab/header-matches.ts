// The router indexes the matches of a path by header value. It must choose what a walk in order of precedence chooses.

import assert from 'node:assert/strict'
import { seeded } from '../../differential/seeded.ts'
import { ask, get, type Lab, until } from './lab.ts'
import { route, times } from './objects.ts'

const names = ['x-a', 'x-b', 'x-c']
const values = ['1', '2', '3']

/** Each rule tells the backend its number. */
const routeOf = (matches) =>
  route('victim', 'matches', {
    rules: matches.map((match, at) => ({
      matches: [match],
      filters: [
        { type: 'RequestHeaderModifier', requestHeaderModifier: { set: [{ name: 'x-rule', value: `${at}` }] } },
      ],
      backendRefs: [{ name: 'web', port: 80 }],
    })),
  })

async function serve(lab: Lab, round: string, matches) {
  lab.apply(routeOf([...matches, { path: { type: 'Exact', value: `/${round}` } }]))
  await until(async () => (await ruleFor(lab, { path: `/${round}` })) === `${matches.length}`)
}

async function ruleFor(lab: Lab, { headers = {}, ...request }): Promise<string> {
  const answer = await ask({ port: 80, ...request, headers: { host: 'matches.victim.test', ...headers } })
  return answer === '200 victim' ? lab.seen.victim.at(-1).headers['x-rule'] : answer
}

export const headerMatchScenarios = {
  'seeded header matches choose the rule of the highest precedence while they change': async (lab: Lab) => {
    const { next, pick } = seeded(1)
    const some = () => names.filter(() => next() < 0.5).sort(() => next() - 0.5)
    for (let round = 0; round < 6; round++) {
      const matches = times(15, () => ({
        ...(next() < 0.2 && { method: 'POST' }),
        headers: some().map((name) => ({
          name,
          ...pick([{ value: pick(values) }, { type: 'RegularExpression', value: '[12]' }]),
        })),
      }))
      await serve(lab, `round-${round}`, matches)
      const ordered = matches.toSorted((a, b) => !!b.method - !!a.method || b.headers.length - a.headers.length)
      for (let count = 0; count < 40; count++) {
        const [method, headers] = [
          pick(['GET', 'POST']),
          Object.fromEntries(some().map((name) => [name, pick(values)])),
        ]
        const holds = ({ name, value }) => new RegExp(`^${value}$`).test(headers[name] ?? '')
        const wanted = ordered.find((match) => (match.method ?? method) === method && match.headers.every(holds))
        const rule = wanted === undefined ? '404' : `${matches.indexOf(wanted)}`
        assert.equal(await ruleFor(lab, { method, headers }), rule, JSON.stringify({ round, method, headers }))
      }
    }
  },

  'the regex of a later match does not fail a request that an earlier one takes': async (lab: Lab) => {
    const costly = { name: 'x-b', type: 'RegularExpression', value: '(a+)+[bc]d' }
    await serve(lab, 'costly', [{ method: 'GET' }, { headers: [{ name: 'x-a', value: '1' }, costly] }])
    const headers = { 'x-a': '1', 'x-b': `${'a'.repeat(60)}-d` }
    assert.equal(await ruleFor(lab, { method: 'POST', headers }), '500')
    assert.equal(await get('matches.victim.test', '/', headers), '200 victim')
    lab.remove(routeOf([]))
  },
}
