// Warns of keys and signatures that Debian's nginx rejects. One of them keeps the whole configuration from loading. The
// files are written all the same, because another system's OpenSSL may accept them.

import { type ClusterSnapshot, type ObjectRef, type Problem, printRef } from '@kubewire/kube-model'
import { whyDhParametersUnloadable } from '../language/encoding/key-material.ts'
import { defaultSecurityLevel, securityLevelIn, whyTooWeak } from '../language/encoding/security-level.ts'
import { proxyTls } from '../read/annotations/proxy-tls.ts'
import { featureOf, parseObjectReference } from '../read/model/annotation.ts'
import type { Model } from '../read/model/model.ts'
import type { Server } from '../read/model/server.ts'
import { weaknessesOf } from '../read/translate/certificate-store.ts'

/** A Secret whose key pair nginx loads at this security level. */
interface PairUse {
  readonly secret: ObjectRef
  readonly level: number
}

export function weakKeyMaterialWarnings(model: Model, snapshot: ClusterSnapshot): readonly Problem[] {
  const pairWarnings = [...servedPairs(model), ...backendPairs(model, snapshot)].flatMap(({ secret, level }) => {
    const object = snapshot.secrets.get(secret.name, secret.namespace)
    const reason = object && whyTooWeak(weaknessesOf(object, model.options), level, /* rejectsWeakSignatures */ true)
    return reason === undefined ? [] : weakSecretWarning(secret, reason)
  })
  const warnings = [...pairWarnings, ...dhWarnings(model)]
  return [...new Map(warnings.map((warning) => [warning.message, warning])).values()]
}

/** The innermost `ssl_ciphers` sets the level. */
function levelOf({ settings }: Model, server?: Server): number {
  const ciphers = server?.ciphers ?? settings['ssl-ciphers']
  const snippets = [server?.snippet, settings['server-snippet'], settings['http-snippet']]
  return securityLevelIn(ciphers, ...snippets) ?? defaultSecurityLevel
}

function servedPairs(model: Model): readonly PairUse[] {
  const { certificates, defaultCertificate } = model.tls
  const secretsById = new Map(certificates.map(({ id, secret }) => [id, secret]))
  const uses = [
    { secret: defaultCertificate?.secret, level: levelOf(model) },
    ...model.servers.map((server) => ({
      secret: secretsById.get(server.certificate ?? ''),
      level: levelOf(model, server),
    })),
    ...model.wwwRedirects.map(({ from }) => ({
      secret: secretsById.get(model.tls.hosts[from] ?? ''),
      level: levelOf(model),
    })),
  ]
  return uses.flatMap(({ secret, level }) => (secret === undefined ? [] : { secret, level }))
}

function backendPairs({ servers, options }: Model, snapshot: ClusterSnapshot): readonly PairUse[] {
  return servers
    .flatMap(({ locations }) => locations)
    .flatMap(({ features, route: { ingress } }) => {
      const tls = featureOf(features, proxyTls)
      if (tls?.pairFile === undefined || ingress === undefined) return []
      const { annotations = {} } = snapshot.ingresses.get(ingress.name, ingress.namespace)?.metadata ?? {}
      const reference = annotations[`${options.annotationsPrefix}/proxy-ssl-secret`]?.trim() ?? ''
      // `proxy-ssl-ciphers` is rendered only together with a CA.
      const level = securityLevelIn(tls.caFile && tls.ciphers) ?? defaultSecurityLevel
      return { secret: { ...parseObjectReference(reference, ingress.namespace ?? ''), kind: 'Secret' }, level }
    })
}

function dhWarnings(model: Model): readonly Problem[] {
  const file = model.files.find(({ name }) => name === model.global.dhParamFile)
  const reason = file && whyDhParametersUnloadable(file.content, levelOf(model))
  if (reason === undefined) return []
  const secret = { ...parseObjectReference(model.settings['ssl-dh-param'], ''), kind: 'Secret' }
  return [weakSecretWarning(secret, `dhparam.pem: ${reason}`)]
}

function weakSecretWarning(secret: ObjectRef, reason: string): Problem {
  return {
    code: 'NGX_CERTIFICATE',
    severity: 'warning',
    object: secret,
    path: 'data',
    message: `${printRef(secret)} is too weak for Debian's nginx: ${reason}`,
    fallback: 'its file is written, but such an nginx does not load the configuration',
  }
}
