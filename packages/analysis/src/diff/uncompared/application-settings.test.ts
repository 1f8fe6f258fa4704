import { expect, it } from 'vitest'
import { configMap, deployment } from '../../fixtures/objects.ts'
import { toInput } from '../../input/to-input.ts'
import { diff } from '../diff-all.ts'

function compare(key, text, harmlessValues = []) {
  const side = (value) => toInput([configMap('app', { [key]: text.replace('?', value) })])
  return diff({ ...side('no'), harmlessValues }, side('yes'))
}

it.each([
  ['GF_AUTH_ANONYMOUS_ENABLED', '?', 'GF_AUTH_ANONYMOUS_ENABLED'],
  ['sshd_config', 'Port 22\nPasswordAuthentication ?\n', 'sshd_config.PasswordAuthentication'],
  ['sshd_config', 'AllowUsers ?\nAllowUsers b\n', 'sshd_config.AllowUsers'],
  ['grafana.ini', '[auth.anonymous]\nenabled = ?\n', 'grafana.ini.auth.anonymous.enabled'],
  ['app.yaml', 'auth:\n  enabled: ?\n', 'app.yaml.auth.enabled'],
  ['a.toml', '[log]\n[[oidc.rules]]\nclaim = ?\n', 'a.toml.oidc.rules.claim'],
  ['allowlist', 'a\n?\n', 'allowlist'],
])('a setting of access in %s is not compared, unless it is declared harmless', (key, text, path) => {
  const result = compare(key, text)
  expect(result.hasUncomparedChanges).toBe(true)
  expect(result.notCompared[0]).toContain(`ConfigMap default/app (changed) [${path}]`)
  expect(compare(key, text, [path]).hasUncomparedChanges).toBe(false)
})

it.each([
  ['a word that only begins alike', 'AUTHOR', '?'],
  ['a comment', 'auth.conf', '# ?\na b\n'],
  ['another section', 'grafana.ini', '[auth]\na = b\n[log]\nenabled = ?\n'],
  ['a value that mentions a login', 'app.yaml', 'title: login ?'],
  ['a key of the ingress controller', 'auth-url', '?'],
])('%s is only named', (_, key, text) => {
  const result = compare(key, text)
  expect(result.hasUncomparedChanges).toBe(false)
  expect(result.notCompared.join()).toContain('ConfigMap default/app')
})

it.each([
  ['env.BASIC_AUTH', (value) => ({ env: [{ name: 'BASIC_AUTH', value }] }), true],
  ['args.--anonymous-auth', (value) => ({ args: [`--anonymous-auth=${value}`] }), true],
  ['args.--auth', (value) => ({ command: ['serve', '--auth', value, 'now'] }), true],
  ['env.TITLE', (value) => ({ env: [{ name: 'TITLE', value: `login ${value}` }] }), false],
  ['args.--title', (value) => ({ args: ['--auth', '--title', value] }), false],
])("a workload's changed %s counts only if its name suggests access", (path, container, counts) => {
  const [before, after] = ['on', 'off'].map((value) => toInput([deployment('app', { container: container(value) })]))
  const result = diff(before, after)
  expect([result.hasUncomparedChanges, result.notCompared.join().includes(`[${path}]`)]).toEqual([counts, counts])
  expect(diff({ ...before, harmlessValues: [path] }, after).hasUncomparedChanges).toBe(false)
  expect(diff(toInput([]), after).hasUncomparedChanges).toBe(false)
})

it.each([{ env: { A: 'b' } }, { env: [null] }, { args: 1 }])('outlives a container with %j', (container) => {
  const side = () => toInput([deployment('app', { container })])
  expect(diff(side(), side()).hasChanges).toBe(false)
})

const volumeMounts = [{ name: 'v', mountPath: '/v' }]
it.each([
  [{ volumeMounts }, { configMap: { name: 'config' } }, true],
  [{ volumeMounts }, { projected: { sources: [{ configMap: { name: 'config' } }] } }, true],
  [{ envFrom: [{ configMapRef: { name: 'config' } }] }, {}, true],
  [{ env: [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'config', key: 'policy' } } }] }, {}, true],
  [{}, { configMap: { name: 'config' } }, false],
])('a changed ConfigMap needs review for a proxy with %j and the volume %j: %s', (fields, volume, expected) => {
  const needsReview = (image) => {
    const workload = deployment('app', {
      container: { image, ...fields },
      pod: { volumes: [{ name: 'v', ...volume }] },
    })
    return diff(...['deny', 'bypass'].map((policy) => [workload, configMap('config', { policy })])).hasUncomparedChanges
  }
  expect([needsReview('authelia:4'), needsReview('shop:1')]).toEqual([expected, false])
})

const secret = (content) => [{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'app' }, ...content }]

it.each([
  ['htpasswd', true],
  ['users.htpasswd', true],
  ['AUTH_TOKEN', false],
])('a changed key %s of a Secret needs review: %s', (key, expected) => {
  const before = secret({ stringData: { [key]: 'ann:hash1' } })
  const result = diff(before, secret({ stringData: { [key]: 'ann:hash1\nbob:hash2' } }))
  expect(result.hasUncomparedChanges).toBe(expected)
  expect(JSON.stringify(result)).not.toMatch(/bob|hash2/)
  expect(diff(before, secret({ data: { [key]: btoa('ann:hash1') } })).hasUncomparedChanges).toBe(false)
  expect(diff([], before).hasUncomparedChanges).toBe(false)
})
