import { expect, test } from 'vitest'
import { validateSecret } from './validate-data.ts'

test.each([
  ['kubernetes.io/dockerconfigjson', '.dockerconfigjson', 'text', ['data[.dockerconfigjson]']],
  ['kubernetes.io/dockerconfigjson', '.dockerconfigjson', '{}', []],
  ['kubernetes.io/dockercfg', '.dockercfg', 'text', ['data[.dockercfg]']],
  ['Opaque', '.dockerconfigjson', 'text', []],
])('a Secret of type %s whose %s is %j has errors at %j', (type, key, value, fields) => {
  const secret = { metadata: { name: 'registry' }, type, data: { [key]: btoa(value) } }
  expect(validateSecret(secret, undefined).map(({ field }) => field)).toEqual(fields)
})
