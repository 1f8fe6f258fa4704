// Helpers with which lint rules and `audit` read ingress-nginx annotations under the default prefix.

import type { Ingress } from '@kubewire/kube-model'

/** The default prefix of ingress-nginx annotations. */
export const annotationPrefix = 'nginx.ingress.kubernetes.io/'

/** Returns the value of an annotation. `name` is given without the prefix. */
export function annotationOf(ingress: Ingress | undefined, name: string): string | undefined {
  return ingress?.metadata?.annotations?.[`${annotationPrefix}${name}`]
}

/** Returns the field path of an annotation, for the `path` of a finding. */
export function annotationPath(name: string): string {
  return `metadata.annotations["${annotationPrefix}${name}"]`
}
