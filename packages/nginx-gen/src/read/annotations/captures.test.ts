import { expect, it } from 'vitest'
import { configMap } from '../../fixtures/objects.ts'
import { renderShop } from '../../fixtures/shop.ts'
import { simpleIngress } from '../../fixtures/sync-objects.ts'
import { modelLua } from '../../simulate/model-lua.ts'
import { simulateRequest } from '../../simulate/run.ts'
import { generatedGroupName, withGeneratedGroupNames } from './captures.ts'

const ours = generatedGroupName('n')

it.each([
  ['(?<n>a)\\k<n>\\k{n}\\g{n}', `(?<${ours}>a)\\k<${ours}>\\k{${ours}}\\g{${ours}}`],
  ['(?P<N>a)(?P=N)(?P>N)(?&N)', `(?P<${ours}>a)(?P=${ours})(?P>${ours})(?&${ours})`],
  ["(?'n'a)?(?(n)b)(?(<n>)c)", `(?'${ours}'a)?(?(${ours})b)(?(<${ours}>)c)`],
  ['(?#[)(?<n>a)', `(?#[)(?<${ours}>a)`],
  ['(?<=a)(?<!b)(c)', '(?<=a)(?<!b)(c)'],
])('renames every named group and reference in %s', (pattern, renamed) => {
  expect(withGeneratedGroupNames(pattern)).toBe(renamed)
})

const regexPath = { path: '/app/(?<cookie_session>.*)', pathType: 'ImplementationSpecific' }
const outcomeOf = ({ tree, translation }, host, path) =>
  simulateRequest(tree, { host, path }, { lua: modelLua(translation.value) }).outcome

it('an Ingress can use its named groups in annotations and in referenced ConfigMaps', () => {
  const built = renderShop({
    ...regexPath,
    annotations: {
      'rewrite-target': '/v2/$cookie_session',
      'server-alias': '~^(?<shop>[a-z]+)\\.example$',
      'upstream-vhost': '${shop}.internal',
      'auth-url': 'http://auth.example/',
      'auth-proxy-set-headers': 'shop/headers',
    },
    objects: [configMap('shop/headers', { 'X-Rest': '$cookie_session' })],
    options: { validatesAnnotations: false },
  })
  expect(outcomeOf(built, 'milk.example', '/app/cups')).toMatchObject({
    path: '/v2/cups',
    headers: { host: 'milk.internal' },
  })
  expect([built.problems, /\$\{?(?:cookie_session|shop)/.test(built.text)]).toEqual([[], false])
})

it('a group named cookie_session does not shadow the nginx variable for other Ingresses', () => {
  const annotations = { 'use-regex': 'true', 'upstream-vhost': '$cookie_session' }
  const objects = [simpleIngress('older', annotations), simpleIngress('newer', annotations)]
  const built = renderShop({ ...regexPath, annotations, objects })
  expect(outcomeOf(built, 'tea.example', '/app/cups').headers.host).toBe('cups')
  expect(built.text.match(/Host "?\$cookie_session/g)).toHaveLength(2)
})

it('accepts 32 named groups in an Ingress and rejects 33', () => {
  const withNames = (count) =>
    renderShop({
      ...regexPath,
      path: `/${Array.from({ length: count }, (_, at) => `(?<n${at}>a)`).join('')}`,
      annotations: { 'use-regex': 'true' },
    })
  expect([withNames(32).problems, withNames(33).problems]).toMatchObject([[], [{ code: 'NGX_BUDGET' }]])
})
