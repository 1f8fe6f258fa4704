// Builds ConfigMaps and Secrets from plain text, for the tests of this package.

import type { ConfigMap, Secret } from '@kubewire/kube-model'

/** Builds a ConfigMap. `key` is `namespace/name`. */
export function configMap(key: string, data: { readonly [key: string]: string }): ConfigMap {
  const [namespace = '', name = ''] = key.split('/')
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name }, data }
}

/** Builds a Secret, and base64-encodes its values. `key` is `namespace/name`. */
export function secret(key: string, data: { readonly [key: string]: string }): Secret {
  const [namespace = '', name = ''] = key.split('/')
  const encoded = Object.fromEntries(Object.entries(data).map(([field, text]) => [field, toBase64(text)]))
  return { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name }, data: encoded }
}

function toBase64(text: string): string {
  return btoa(String.fromCharCode(...new TextEncoder().encode(text)))
}
