// The table in which `handleResource` looks up the subresources that need their own handler.

import type { ApiKind } from '../kinds/define-kind.ts'
import { bindPod } from './binding.ts'
import { evictPod } from './eviction.ts'
import { finalizeNamespace } from './finalize.ts'
import { readPodLog } from './log.ts'
import { scaleWorkload } from './scale.ts'
import type { SubresourceHandler } from './subresource-handler.ts'

const handlers: { readonly [key: string]: SubresourceHandler } = {
  'namespaces/finalize': finalizeNamespace,
  'pods/binding': bindPod,
  'pods/eviction': evictPod,
  'pods/log': readPodLog,
  '*/scale': scaleWorkload,
}

/**
 * Returns the handler of a subresource, or `undefined` for one such as `status` that is handled like the object itself.
 */
export function findSubresourceHandler(kind: ApiKind, name: string): SubresourceHandler | undefined {
  return handlers[`${kind.collectionName}/${name}`] ?? handlers[`*/${name}`]
}
