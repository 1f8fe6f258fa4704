import { isDeepStrictEqual } from 'node:util'
import { snapshotOf } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import { secret } from '../../fixtures/objects.ts'
import { pem } from '../../fixtures/pem.ts'
import { simulatedOptions } from '../../fixtures/sync-cluster.ts'
import { gatewayBaseObjects, settingsConfigMap, simpleIngress } from '../../fixtures/sync-objects.ts'
import { translateCluster } from '../../generate/translate-cluster.ts'
import { annotations } from '../annotations/registry.ts'
import { hostAnnotationPattern } from './closed-update.ts'

const objects = [
  ...gatewayBaseObjects,
  settingsConfigMap({ 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }),
  secret('shop/tls', { 'tls.crt': pem.certificate, 'tls.key': pem.key, 'ca.crt': pem.certificate }),
]
const sampleValues = ['true', 'on', 'off', '7', '/a', 'shop/tls', 'a.example', 'CN=a', 'TLSv1.3', 'deny all;']
/** The other `auth-tls-*` and `proxy-ssl-*` annotations have an effect only beside these. */
const companions = [{}, { 'auth-tls-secret': 'shop/tls', 'proxy-ssl-secret': 'shop/tls' }]

/** Returns the settings of the Ingress's host, apart from those of its paths; `undefined` if it is invalid. */
function hostSettings(values) {
  const snapshot = snapshotOf([...objects, simpleIngress('web', values)])
  const { value, problems } = translateCluster(snapshot, { ...simulatedOptions, sslPassthrough: true })
  if (problems.some(({ severity }) => severity === 'error')) return undefined
  const server = value.servers.find(({ host }) => host === 'web.example.org')
  return server && { ...server, locations: undefined, usesRegex: undefined }
}

it('matches app-root and the annotations that change the settings of a host, and no others', () => {
  const changesHost = (name, parse) =>
    companions.some((others) => {
      const before = hostSettings(others)
      return sampleValues.some((text) => {
        const after = parse(text) !== undefined && hostSettings({ ...others, [name]: text })
        return after && !isDeepStrictEqual(after, before)
      })
    })
  const hostWide = annotations.flatMap(({ names, value }) => names.filter((name) => changesHost(name, value.parse)))
  const matched = annotations.flatMap(({ names }) => names).filter((name) => hostAnnotationPattern.test(name))
  expect(matched.sort()).toEqual([...hostWide, 'app-root'].sort())
})
