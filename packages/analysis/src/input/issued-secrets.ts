// Finds the Secrets that a controller such as cert-manager will write, although the input does not define them.

import type { KubeObject } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { SecretName } from './referenced-secrets.ts'
import { valuesAt } from './values-at.ts'

/** cert-manager issues the Secrets of an Ingress or Gateway that has one of these annotations. */
const certManagerAnnotation = /^(?:cert-manager\.io|certmanager\.k8s\.io)\/|^kubernetes\.io\/tls-acme$/

/** The field that names the Secret that an object of this kind writes. Of several, the first that is set counts. */
const secretNameFields = new Map([
  ['Certificate', ['spec.secretName']],
  ['ExternalSecret', ['spec.target.name', 'metadata.name']],
  ['SealedSecret', ['metadata.name']],
])

const writtenSecretsOf = memoizeByIdentity(
  (objects: readonly KubeObject[]) =>
    new Set(
      objects.flatMap((object) => {
        const [name] = (secretNameFields.get(object.kind ?? '') ?? []).flatMap((path) => valuesAt(object, path))
        return typeof name === 'string' ? `${namespaceOf(object)}/${name}` : []
      }),
    ),
)

const namespaceOf = ({ metadata }: KubeObject): string => metadata?.namespace || 'default'

/** Reports whether a controller writes a Secret, for one of `objects` or for `user`, the object that refers to it. */
export function isIssuedSecret(
  objects: readonly KubeObject[],
  { namespace, name }: SecretName,
  user: KubeObject,
): boolean {
  const isAnnotated = Object.keys(user.metadata?.annotations ?? {}).some((key) => certManagerAnnotation.test(key))
  return (isAnnotated && namespace === namespaceOf(user)) || writtenSecretsOf(objects).has(`${namespace}/${name}`)
}
