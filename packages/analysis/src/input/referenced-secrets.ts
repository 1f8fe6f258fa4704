// Finds the Secrets that the ingress controller would read, and creates placeholders for missing password and CA
// Secrets. Repositories rarely contain those, so `explain` and `diff` assume that they exist.

import { type ConfigMap, type Ingress, type KubeObject, type Secret, snapshotOf } from '@kubewire/kube-model'
import { type BackendTlsPolicy, type Gateway, type GatewayReference, gatewayKindOf } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Input } from './input.ts'

/** Identifies a Secret. */
export interface SecretName {
  readonly namespace: string
  readonly name: string
}

/** Matches the annotations that name a Secret, with any annotation prefix. */
const secretAnnotation = /\/(?:auth|auth-tls|proxy-ssl)-secret$/
/** Matches `name` or `namespace/name`. */
const validReference = /^(?:([a-z0-9-]+)\/)?([a-z0-9][a-z0-9.-]*)$/

/**
 * Returns the distinct Secrets that are referenced by an Ingress or ConfigMap in `objects`, or as a CA by Gateway API,
 * but are not in `objects` themselves. Invalid names are skipped.
 */
export function missingSecrets(objects: readonly KubeObject[]): readonly SecretName[] {
  const missing = new Map<string, SecretName>()
  for (const object of objects) {
    for (const reference of referencesOf(object)) {
      const [, namespace = object.metadata?.namespace ?? 'default', name] =
        validReference.exec(reference?.trim() ?? '') ?? []
      if (name !== undefined) missing.set(`${namespace}/${name}`, { namespace, name })
    }
  }
  for (const { kind, metadata } of objects)
    if (kind === 'Secret') missing.delete(`${metadata?.namespace}/${metadata?.name}`)
  return [...missing.values()]
}

function referencesOf(object: KubeObject): readonly (string | undefined)[] {
  // `ssl-dh-param` is a key of the controller's ConfigMap. `auth-secret` is a key of the ConfigMaps that configure
  // Gateways and routes, with the meaning of the Ingress annotation.
  if (object.kind === 'ConfigMap')
    return ['ssl-dh-param', 'auth-secret'].map((key) => (object as ConfigMap).data?.[key])
  if (object.kind !== 'Ingress')
    return caReferencesOf(object)
      .filter(({ kind }) => kind === 'Secret')
      .map(({ namespace, name }) => (namespace === undefined ? name : `${namespace}/${name}`))
  const { metadata, spec } = object as Ingress
  return [
    ...(spec?.tls ?? []).map(({ secretName }) => secretName),
    ...Object.entries(metadata?.annotations ?? {}).flatMap(([key, value]) => (secretAnnotation.test(key) ? value : [])),
  ]
}

/** Returns the `caCertificateRefs` of a Gateway or BackendTLSPolicy. */
export function caReferencesOf(object: KubeObject): readonly GatewayReference[] {
  const kind = gatewayKindOf(object)
  if (kind === 'BackendTLSPolicy') return (object as BackendTlsPolicy).spec?.validation?.caCertificateRefs ?? []
  if (kind !== 'Gateway') return []
  const { default: common, perPort = [] } = (object as Gateway).spec?.tls?.frontend ?? {}
  return [common, ...perPort.map(({ tls }) => tls)].flatMap((tls) => tls?.validation?.caCertificateRefs ?? [])
}

/** A placeholder CA certificate: an empty ASN.1 sequence. It is accepted because nothing is verified offline. */
const placeholderCaCertificate = '-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n'

/**
 * Returns placeholders for the password and CA Secrets that are referenced but are in none of the inputs. Without them,
 * an Ingress or route would deny every request.
 */
export function buildAssumedSecrets(inputs: readonly Pick<Input, 'snapshot'>[]): readonly Secret[] {
  const secrets: Secret[] = []
  const objects = inputs.flatMap(({ snapshot }): readonly (Ingress | ConfigMap)[] => [
    ...snapshot.ingresses,
    ...snapshot.configMaps,
  ])
  for (const object of objects) {
    for (const [key, reference] of Object.entries(settingsOf(object))) {
      if (!secretSettingKey.test(key)) continue
      // The reference is `name` or `namespace/name`. Unlike in `missingSecrets`, it is not validated.
      const parts = String(reference).split('/')
      const name = parts.at(-1) ?? ''
      const namespace = parts.at(-2) ?? object.metadata?.namespace ?? ''
      const exists = inputs.some(({ snapshot }) => snapshot.secrets.get(name, namespace))
      if (!exists) secrets.push(placeholderSecret(key, { namespace, name }))
    }
  }
  return secrets
}

/** Matches the same keys as `secretAnnotation`, and also their form without a prefix, which a ConfigMap uses. */
const secretSettingKey = /(^|\/)(auth|auth-tls|proxy-ssl)-secret$/

/** Returns the `data` of a ConfigMap, or the annotations of an object without `data`, such as an Ingress. */
function settingsOf(object: Ingress | ConfigMap): { readonly [key: string]: string } {
  return (object as ConfigMap).data ?? object.metadata?.annotations ?? {}
}

/** Creates a password Secret for the annotation or ConfigMap key `auth-secret`, and a CA Secret for any other. */
function placeholderSecret(key: string, { namespace, name }: SecretName): Secret {
  // Each password Secret gets its own name as content, so that different Secrets have different passwords.
  // Only printable ASCII is kept, because `btoa` throws on characters beyond Latin-1.
  const data = key.endsWith('auth-secret')
    ? { auth: btoa(`${namespace}/${name}`.replaceAll(/[^ -~]/g, '')) }
    : { 'ca.crt': btoa(placeholderCaCertificate) }
  return { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name }, data }
}

/** Returns the input with placeholders for missing password and CA Secrets, so that authentication can be evaluated. */
export const withAssumedSecrets: (input: Input) => Input = memoizeByIdentity((input: Input) =>
  withSecrets(input, buildAssumedSecrets([input])),
)

export function withSecrets(input: Input, added: readonly Secret[]): Input {
  if (added.length === 0) return input
  const { secrets } = snapshotOf([...input.snapshot.secrets, ...added])
  return { ...input, snapshot: { ...input.snapshot, secrets } }
}
