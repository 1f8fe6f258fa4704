// Finds the Secrets that cert-manager will write, although the input does not define them.

import { type KubeObject, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { SecretName } from './referenced-secrets.ts'

/** cert-manager issues the Secrets of an Ingress or Gateway that has one of these annotations. */
const certManagerAnnotation = /^(?:cert-manager\.io|certmanager\.k8s\.io)\/|^kubernetes\.io\/tls-acme$/

const certificateSecretsOf = memoizeByIdentity(
  (objects: readonly KubeObject[]) =>
    new Set(
      objects.flatMap((object) => {
        if (object.kind !== 'Certificate') return []
        const { secretName } = (object as { readonly spec?: { readonly secretName?: unknown } }).spec ?? {}
        return typeof secretName === 'string' ? `${refOf(withDefaultNamespace(object)).namespace}/${secretName}` : []
      }),
    ),
)

/** Reports whether cert-manager issues a Secret, for a Certificate or for `user`, the object that refers to it. */
export function isIssuedSecret(
  objects: readonly KubeObject[],
  { namespace, name }: SecretName,
  user: KubeObject,
): boolean {
  const { annotations = {}, namespace: userNamespace } = user.metadata ?? {}
  if (namespace === userNamespace && Object.keys(annotations).some((key) => certManagerAnnotation.test(key)))
    return true
  return certificateSecretsOf(objects).has(`${namespace}/${name}`)
}
