// The `finalize` subresource of a Namespace, through which a client changes `spec.finalizers`.

import { copyJson, objectAt, storageKeyOf, textsAt } from '@kubewire/kube-model/internal/api'
import { hasNamespaceFinalizers } from '../kinds/namespace.ts'
import { decodeBody } from '../request/decode-body.ts'
import { requireObject } from '../verbs/require-object.ts'
import { checkNameMatchesUrl } from '../verbs/url-name.ts'
import type { SubresourceHandler } from './subresource-handler.ts'

/** Handles the PUT by replacing both lists of finalizers. If none remain, a terminating Namespace is removed. */
export const finalizeNamespace: SubresourceHandler = async (state, request, route, kind) => {
  const { object } = decodeBody(await request.readBody(), request.contentType, kind, 'Warn')
  checkNameMatchesUrl(object, route.name)
  const namespace = copyJson(requireObject(state, kind, { namespace: '', name: route.name }))
  const finalizers = objectAt(object, 'spec')['finalizers']
  const isEmpty = !Array.isArray(finalizers) || finalizers.length === 0
  namespace['spec'] = isEmpty ? {} : { finalizers }
  namespace.metadata.finalizers = [...textsAt(objectAt(object, 'metadata'), 'finalizers')]
  if (namespace.metadata.finalizers.length === 0) delete namespace.metadata.finalizers
  const isRemoved = namespace.metadata.deletionTimestamp !== undefined && !hasNamespaceFinalizers(namespace)
  if (isRemoved) state.storage.remove(kind.collectionName, storageKeyOf(namespace))
  const written = isRemoved ? namespace : state.storage.put(kind.collectionName, namespace)
  return { kind: 'object', status: 200, apiKind: kind, object: written }
}
