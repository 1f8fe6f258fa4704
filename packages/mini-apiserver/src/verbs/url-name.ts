// Checks that the name and namespace in the body of a write agree with those in its URL. The create, update and patch
// handlers share these checks and their 400 errors, which are worded as in kube-apiserver.

import { type ApiObject, type JsonObject, textAt } from '@kubewire/kube-model/internal/api'
import { type ApiStatusError, badRequest } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'

/**
 * Copies the name and namespace from the URL into the object, and throws a 400 error if the body has different ones.
 * For a cluster-scoped kind, a namespace in the body is dropped.
 */
export function copyNameAndNamespaceFromUrl(
  object: ApiObject,
  kind: ApiKind,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): void {
  const { metadata } = object
  if (name !== '') {
    if (metadata.name && metadata.name !== name) throw nameMismatchError(metadata.name, name)
    metadata.name = name
  }
  if (!kind.isNamespaced) {
    delete metadata.namespace
    return
  }
  if ((metadata.namespace ?? '') !== '' && metadata.namespace !== namespace) throw namespaceMismatchError()
  metadata.namespace = namespace
}

/** Creates the 400 error for different names in the body and the URL. */
function nameMismatchError(inBody: string, inUrl: string): ApiStatusError {
  return badRequest(`the name of the object (${inBody}) does not match the name on the URL (${inUrl})`)
}

/** Creates the 400 error for different namespaces in the body and the URL. */
export function namespaceMismatchError(): ApiStatusError {
  return badRequest('the namespace of the provided object does not match the namespace sent on the request')
}

/** Throws a 400 error unless the body has the same name as the URL. */
export function checkNameMatchesUrl(body: JsonObject, inUrl: string): void {
  const name = textAt(body['metadata'] as JsonObject | undefined, 'name')
  if (name === '') {
    throw badRequest('the name of the object (based on URL) was undeterminable: name must be provided')
  }
  if (name !== inUrl) throw nameMismatchError(name, inUrl)
}
