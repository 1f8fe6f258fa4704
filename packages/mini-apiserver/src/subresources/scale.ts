// The `scale` subresource, which presents the replica count of a workload as an autoscaling/v1 Scale.
//
// A built-in workload has its counts at `.spec.replicas` and `.status.replicas`, and its selector at `.spec.selector`.
// For a custom resource, `scalePaths` is the `subresources.scale` of its CRD, which gives a JSON path for each of the
// three.

import { type LabelSelector, printSelector, selectorOf } from '@kubewire/kube-model'
import {
  type ApiObject,
  copyJson,
  isObject,
  type Json,
  type JsonObject,
  numberAt,
  objectAt,
  textAt,
} from '@kubewire/kube-model/internal/api'
import { badRequest } from '../api-status.ts'
import { readJsonPath } from '../custom/json-path.ts'
import { applyJsonPatch } from '../patch/json-patch.ts'
import { mergePatch } from '../patch/merge-patch.ts'
import { decodeText } from '../request/decode-body.ts'
import { parseWriteOptions } from '../request/write-options.ts'
import { requireObject } from '../verbs/require-object.ts'
import { updateObject } from '../verbs/update.ts'
import { readSubresourceBody } from './read-json-body.ts'
import type { SubresourceHandler } from './subresource-handler.ts'

/** Handles GET, PUT and PATCH. A write updates the workload's replica count. The response is the resulting Scale. */
export const scaleWorkload: SubresourceHandler = async (state, request, route, kind) => {
  const object = requireObject(state, kind, route)
  const scalePaths = kind.subresources.find(({ name }) => name === 'scale')?.scalePaths
  if (request.method === 'GET') return { kind: 'document', status: 200, document: buildScale(object, scalePaths) }
  const optionsKind = request.method === 'PUT' ? 'UpdateOptions' : 'PatchOptions'
  const { fieldManager, isDryRun } = parseWriteOptions(request.query, optionsKind, request.userAgent)
  const requestedScale =
    request.method === 'PUT'
      ? await readSubresourceBody(request, 'autoscaling.Scale')
      : patchScale(buildScale(object, scalePaths), decodeText(await request.readBody()))
  // A Scale omits `spec.replicas` when it is 0.
  const replicas = numberAt(objectAt(requestedScale, 'spec'), 'replicas') ?? 0
  const next = withReplicas(object, replicas, scalePaths)
  // Pass on the client's resourceVersion, so that the update fails with a conflict if the workload has changed since.
  const version = objectAt(requestedScale, 'metadata')['resourceVersion']
  if (typeof version === 'string') next.metadata.resourceVersion = version
  const write = { namespace: route.namespace, name: route.name, user: request.user.name, fieldManager, isDryRun }
  // This is an update of the workload itself. `isPatch` makes the resourceVersion optional, even for a PUT.
  const updated = updateObject(state, kind, object, next, write, { subresource: '', isPatch: true })
  return { kind: 'document', status: 200, document: buildScale(updated, scalePaths) }
}

// Applies an array as a JSON Patch and anything else as a JSON Merge Patch, whatever the request's Content-Type.
// A patch whose result is not an object is ignored.
function patchScale(scale: JsonObject, text: string): JsonObject {
  let patch: Json
  try {
    patch = JSON.parse(text) as Json
  } catch (error) {
    throw badRequest(`error decoding patch: ${(error as Error).message}`)
  }
  const result = Array.isArray(patch) ? applyJsonPatch(scale, patch) : mergePatch(scale, patch)
  return isObject(result) ? result : scale
}

/** Returns a copy of the workload with a new replica count. */
function withReplicas(object: ApiObject, replicas: number, scalePaths: JsonObject | undefined): ApiObject {
  // `.spec.replicas` gives the keys `spec` and `replicas`, and from them the patch `{ spec: { replicas } }`.
  const keys = specReplicasPath(scalePaths).split('.').slice(1)
  let patch: Json = replicas
  for (const key of keys.reverse()) patch = { [key]: patch }
  return mergePatch(copyJson(object), patch) as ApiObject
}

function specReplicasPath(scalePaths: JsonObject | undefined): string {
  return textAt(scalePaths, 'specReplicasPath') || '.spec.replicas'
}

/** Returns the label selector as text, which is empty if the workload has none. */
function selectorTextOf(object: ApiObject, scalePaths: JsonObject | undefined): string {
  if (!scalePaths)
    return printSelector(selectorOf(objectAt(objectAt(object, 'spec'), 'selector') as LabelSelector) ?? [])
  const selector = readJsonPath(object, textAt(scalePaths, 'labelSelectorPath'))
  return typeof selector === 'string' ? selector : ''
}

function buildScale(object: ApiObject, scalePaths: JsonObject | undefined): JsonObject {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata
  const countAt = (path: string): number => {
    const count = readJsonPath(object, path)
    return typeof count === 'number' ? count : 0
  }
  const selector = selectorTextOf(object, scalePaths)
  const replicas = countAt(specReplicasPath(scalePaths))
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    // The JSON round trip drops the `undefined` fields.
    metadata: JSON.parse(JSON.stringify({ name, namespace, uid, resourceVersion, creationTimestamp })) as JsonObject,
    spec: replicas ? { replicas } : {},
    status: {
      replicas: countAt(textAt(scalePaths, 'statusReplicasPath') || '.status.replicas'),
      ...(selector === '' ? {} : { selector }),
    },
  }
}
