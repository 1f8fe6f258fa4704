// The `eviction` subresource of a Pod. PodDisruptionBudgets are not checked, so an eviction is simply a delete.

import { objectAt } from '@kubewire/kube-model/internal/api'
import { parseDeleteOptions } from '../request/write-options.ts'
import { deleteObject } from '../verbs/delete.ts'
import { requireObject } from '../verbs/require-object.ts'
import { readSubresourceBody } from './read-json-body.ts'
import type { SubresourceHandler } from './subresource-handler.ts'

/** Handles the POST by deleting the Pod with the options in the body. */
export const evictPod: SubresourceHandler = async (state, request, route, kind) => {
  const body = await readSubresourceBody(request, 'policy.Eviction')
  const pod = requireObject(state, kind, route)
  deleteObject(state, kind, pod, parseDeleteOptions(request.query, objectAt(body, 'deleteOptions')))
  const document = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 }
  return { kind: 'document', status: 201, document }
}
