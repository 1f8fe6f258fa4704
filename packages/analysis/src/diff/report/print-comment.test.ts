import { expect, it } from 'vitest'
import { app, deployment, ingress, service } from '../../fixtures/objects.ts'
import { diff } from '../diff-all.ts'
import { printPullRequestComment } from './print-comment.ts'

const gate = ['exposed', 'lostProtections', 'cut', 'notCompared']
const shop = (name, paths = [], annotations = {}) => [
  ...app(`${name}/web`),
  ...app(`${name}/api`),
  ingress(`${name}/x`, ['/ Prefix web', ...paths], annotations, { host: `${name}.test` }),
]
const visible = (result, failOn = gate) => printPullRequestComment(result, failOn).split('</summary>')[0]

it('a new path in six environments is one short sentence', () => {
  const results = [...'abcdef'].map((name) => ({ name, ...diff(shop(name), shop(name, ['/api Prefix api'])) }))
  const result = {
    ...results[0],
    exposed: results.flatMap(({ name, exposed }) => exposed.map((one) => ({ ...one, environment: name }))),
  }
  expect(visible(result)).toMatch(
    /^\*\*Kubewire fails:.*\n\n- \*\*Exposed\*\* in a, b, c, d, e, f: .*a\.test\/api.*5 more hosts\.\n\n<details>/,
  )
  expect(visible(result).length).toBeLessThan(600)
  expect(visible(result, ['cut'])).toMatch(/^\*\*Kubewire passes.*Exposed/s)
  expect(printPullRequestComment(result, gate)).toContain(
    '`kubewire explain http://f.test/api --from 192.0.2.99 --credentials none --env f`',
  )
})

it.each([
  ['Protection lost', shop('a', [], { 'auth-url': 'http://sso.test/' })],
  ['Cut, Exposed', shop('a', ['/api Prefix api'])],
])('one edit is one sentence: %s', (label, before) => {
  expect(visible(diff(before, shop('a'))).match(/^- .*/gm)).toEqual([expect.stringContaining(label)])
})

it('names the Pods if only they differ', () => {
  const [before, after] = ['web', 'admin'].map((name) => [
    deployment('web'),
    deployment('admin'),
    service('web', { selector: { app: name } }),
    ingress('x', ['/ Prefix web']),
  ])
  expect(visible(diff(before, after))).toMatch(/now .*Deployment default\/admin \(before: .*Deployment default\/web/)
})

it('a passing commit shows one line, and one that cannot be read never passes', () => {
  const result = { ...diff(shop('a'), shop('a', [], { 'proxy-read-timeout': '9' })), notCompared: ['charts'] }
  expect(visible(result)).toBe('<details><summary>Kubewire passes: no change of access in what was compared.')
  expect(visible({ ...result, changes: [] })).toBe('Kubewire passes: no change of access in what was compared.\n')
  expect(visible(diff(shop('a'), 'kind: ['), [])).toMatch(/^\*\*Kubewire fails:\*\* a file cannot be read/)
})

it.each([
  [20, false],
  [9000, true],
])('with %i long lines, the comment stays below 65,536 bytes; it says that it omits some: %s', (count, omits) => {
  const lines = Array.from({ length: count }, (_, at) => `${at} ${'ü'.repeat(100)}`)
  const result = { ...diff([], []), notCompared: lines, uncomparedChanges: lines, hasUncomparedChanges: true }
  const comment = printPullRequestComment(result, gate)
  expect(Buffer.byteLength(comment)).toBeLessThan(65_536 - 8 * 1024)
  expect(comment).toMatch(/^\*\*Kubewire fails.*<\/details>\n$/s)
  expect(/Lines omitted for GitHub's size limit: \d+/.test(comment)).toBe(omits)
})

it.each([
  [{}, /without credentials now goes to/],
  [
    { 'traefik.ingress.kubernetes.io/router.middlewares': 'a-auth@kubernetescrd' },
    /without credentials now meets what is not evaluated \(.*a-auth.*\), and if admitted goes to/,
  ],
])('a new Ingress of Traefik with the annotations %j is described as %s', (annotations, sentence) => {
  const { metadata, spec, ...rest } = ingress('a/x', ['/ Prefix web'], {}, { host: 'a.test' })
  const added = { ...rest, metadata: { ...metadata, annotations }, spec: { ...spec, ingressClassName: 'traefik' } }
  expect(visible(diff(app('a/web'), [...app('a/web'), added]))).toMatch(sentence)
})
