// A TLS Secret whose certificate and key no longer fit, as halfway through a rotation, is read with its last good pair.
// Source: ingress-nginx 1.15 store/backend_ssl.go (syncSecret) keeps the pair too.

import { type ObjectCollection, objectKey, type Problem, refOf, type Secret } from '@kubewire/kube-model'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import { readPair } from '../../read/translate/tls.ts'

/** The Secrets with that rule. `good` holds the last version of each that had a usable pair. */
export function withLastGoodPairs(
  secrets: ObjectCollection<Secret>,
  good: Map<string, Secret>,
  options: ControllerOptions,
  report: (problem: Problem) => void,
): ObjectCollection<Secret> {
  const withPairOf = oncePerObject((secret: Secret) =>
    oncePerObject(({ data }: Secret): Secret => ({ ...secret, data: { ...secret.data, ...pairOf(data) } })),
  )
  const get: ObjectCollection<Secret>['get'] = (name, namespace) => {
    const [secret, key] = [secrets.get(name, namespace), objectKey(namespace, name)]
    if (secret === undefined || pairOf(secret.data) === undefined) {
      good.delete(key)
      return secret
    }
    const fault = readPair(secret, options)
    if (typeof fault !== 'string') {
      good.set(key, secret)
      return secret
    }
    const last = good.get(key)
    if (last === undefined || last.metadata?.uid !== secret.metadata?.uid) {
      good.delete(key)
      return secret
    }
    const fallback = 'its last good certificate and key are used'
    const object = refOf(secret, 'Secret')
    report({ code: 'NGX_CERTIFICATE', severity: 'warning', object, path: 'data', message: fault, fallback })
    return withPairOf(secret)(last)
  }
  return {
    get,
    get size() {
      return secrets.size
    },
    [Symbol.iterator]: () => secrets[Symbol.iterator](),
  }
}

/** What is wrong with the latest version of a Secret, if `served` has its last good pair in place of that. */
export function renewalFaultOf(
  served: Secret,
  latest: ObjectCollection<Secret>,
  options: ControllerOptions,
): string | undefined {
  const secret = latest.get(served.metadata?.name ?? '', served.metadata?.namespace)
  const fault = secret === undefined || secret === served ? undefined : readPair(secret, options)
  return typeof fault === 'string' ? fault : undefined
}

function pairOf(data: Secret['data']): Secret['data'] {
  const { 'tls.crt': certificate, 'tls.key': key } = data ?? {}
  return certificate && key ? { 'tls.crt': certificate, 'tls.key': key } : undefined
}
