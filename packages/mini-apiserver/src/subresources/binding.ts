// The `binding` subresource of a Pod, with which a scheduler assigns the Pod to a node.

import {
  copyJson,
  type JsonObject,
  objectAt,
  objectsAt,
  printApiTimestamp,
  textAt,
} from '@kubewire/kube-model/internal/api'
import { badRequest, conflict } from '../api-status.ts'
import { requireObject } from '../verbs/require-object.ts'
import { readSubresourceBody } from './read-json-body.ts'
import type { SubresourceHandler } from './subresource-handler.ts'

/** Handles the POST by setting `spec.nodeName` and the `PodScheduled` condition. */
export const bindPod: SubresourceHandler = async (state, request, route, kind) => {
  const body = await readSubresourceBody(request, 'core.Binding')
  if (textAt(objectAt(body, 'metadata'), 'name') !== route.name) {
    throw badRequest('name in URL does not match name in Binding object')
  }
  const target = objectAt(body, 'target')
  const name = textAt(target, 'name')
  if (name === '') throw badRequest('target.name: Required value')
  const pod = requireObject(state, kind, route)
  const spec = objectAt(pod, 'spec')
  if (textAt(spec, 'nodeName') !== '') {
    const why = `pod ${route.name} is already assigned to node "${textAt(spec, 'nodeName')}"`
    throw conflict({ group: '', plural: 'pods/binding', kind: 'Binding' }, route.name, why)
  }
  const bound = copyJson(pod)
  bound['spec'] = { ...spec, nodeName: name }
  bound['status'] = withScheduledCondition(objectAt(bound, 'status'), state.clock.nowMs())
  state.storage.put(kind.collectionName, bound)
  const document = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 }
  return { kind: 'document', status: 201, document }
}

function withScheduledCondition(status: JsonObject, nowMs: number): JsonObject {
  const others = objectsAt(status, 'conditions').filter((existing) => existing['type'] !== 'PodScheduled')
  const condition = {
    type: 'PodScheduled',
    status: 'True',
    lastProbeTime: null,
    lastTransitionTime: printApiTimestamp(nowMs),
  }
  return { ...status, conditions: [...others, condition] }
}
