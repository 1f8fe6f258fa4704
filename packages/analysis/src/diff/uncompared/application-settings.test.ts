import { expect, it } from 'vitest'
import { toInput } from '../../input/to-input.ts'
import { configMap } from '../../testing/objects.ts'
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
