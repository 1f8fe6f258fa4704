import { expect, test } from 'vitest'
import { validateConfigMap, validateSecret } from './validate-data.ts'

test.each([
  ['kubernetes.io/dockerconfigjson', '.dockerconfigjson', 'text', ['data[.dockerconfigjson]']],
  ['kubernetes.io/dockerconfigjson', '.dockerconfigjson', '{}', []],
  ['kubernetes.io/dockercfg', '.dockercfg', 'text', ['data[.dockercfg]']],
  ['Opaque', '.dockerconfigjson', 'text', []],
  ['constructor', 'key', 'text', []],
  ['kubernetes.io/tls', 'tls.crt', 'text', ['data[tls.key]']],
])('a Secret of type %s whose %s is %j has errors at %j', (type, key, value, fields) => {
  const secret = { metadata: { name: 'registry' }, type, data: { [key]: btoa(value) } }
  expect(validateSecret(secret, undefined).map(({ field }) => field)).toEqual(fields)
})

test.each([
  [{}, []],
  [{ constructor: 'a' }, ['data[constructor]']],
])('a ConfigMap with the binary key "constructor" and the data %j has errors at %j', (data, fields) => {
  const configMap = { metadata: { name: 'files' }, data, binaryData: { constructor: 'YQ==' } }
  expect(validateConfigMap(configMap, undefined).map(({ field }) => field)).toEqual(fields)
})
