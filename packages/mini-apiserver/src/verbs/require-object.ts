// Looks up the object that a request path names, for the resource and subresource handlers.

import { type ApiObject, storageKey } from '@kubewire/kube-model/internal/api'
import { notFound } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import type { ServerState } from '../server-state.ts'

/** Returns the object in the kind's API version, or throws a 404 error. */
export function requireObject(
  state: ServerState,
  kind: ApiKind,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): ApiObject {
  const stored = state.storage.collection(kind.collectionName).get(storageKey(namespace, name))
  if (!stored) throw notFound(kind, name)
  return kind.fromStorage(stored)
}
