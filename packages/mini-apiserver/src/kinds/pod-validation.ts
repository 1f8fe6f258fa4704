// Validates a Pod for the kind definition in pod.ts: the containers and policies of a new Pod, and the immutable fields
// of an updated one. The messages imitate those of kube-apiserver 1.37.

import { deepEqual } from '@kubewire/kube-model'
import {
  type ApiObject,
  copyJson,
  dnsLabelProblem,
  duplicateValue,
  forbiddenField,
  invalidValue,
  type JsonObject,
  objectAt,
  objectsAt,
  requiredField,
  textAt,
} from '@kubewire/kube-model/internal/api'
import type { FieldError } from '../api-status.ts'

/**
 * Returns the field errors, which become the `causes` of the 422 response. An update (`old` is set) is checked only for
 * changes to immutable fields.
 */
export function validatePod(pod: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  const spec = objectAt(pod, 'spec')
  if (old) return validateSpecUpdate(spec, objectAt(old, 'spec'))
  const containers = objectsAt(spec, 'containers')
  if (containers.length === 0) return [requiredField('spec.containers')]
  return [
    ...validateContainers(containers),
    ...validateEnumField(spec, 'restartPolicy', restartPolicies),
    ...validateEnumField(spec, 'dnsPolicy', dnsPolicies),
  ]
}

function validateContainers(containers: readonly JsonObject[]): FieldError[] {
  const names = containers.map((container) => textAt(container, 'name'))
  return containers.flatMap((container, i) => {
    const path = `spec.containers[${i}]`
    const name = names[i] ?? ''
    const causes: FieldError[] = []
    const problem = dnsLabelProblem(name)
    if (name === '') causes.push(requiredField(`${path}.name`))
    else if (problem !== undefined) causes.push(invalidValue(`${path}.name`, name, problem))
    else if (names.indexOf(name) < i) causes.push(duplicateValue(`${path}.name`, name))
    if (textAt(container, 'image') === '') causes.push(requiredField(`${path}.image`))
    return causes
  })
}

const restartPolicies = ['Always', 'OnFailure', 'Never']
const dnsPolicies = ['ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None']

// Checks that a field has one of the allowed values. COMPAT: kube-apiserver's message lists them unsorted.
function validateEnumField(spec: JsonObject, key: string, allowed: readonly string[]): FieldError[] {
  const value = textAt(spec, key)
  if (allowed.includes(value)) return []
  const list = allowed.map((allowedValue) => JSON.stringify(allowedValue)).join(', ')
  const message = `Unsupported value: ${JSON.stringify(value)}: supported values: ${list}`
  return [{ reason: 'FieldValueNotSupported', message, field: `spec.${key}` }]
}

const immutableSpecMessage =
  'pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)'

/**
 * Rejects an update that changes an immutable field of the spec. The mutable fields may change freely: the conditions
 * in parentheses in kube-apiserver's message above are not enforced.
 */
function validateSpecUpdate(spec: JsonObject, oldSpec: JsonObject): FieldError[] {
  const before = withoutMutableFields(oldSpec)
  const after = withoutMutableFields(spec)
  if (deepEqual(before, after)) return []
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])].filter(
    (key) => !deepEqual(before[key], after[key]),
  )
  const diff = keys.map(
    (key) => `- ${key}: ${JSON.stringify(before[key] ?? null)}\n+ ${key}: ${JSON.stringify(after[key] ?? null)}`,
  )
  return [forbiddenField('spec', `${immutableSpecMessage}\n${diff.join('\n')}\n`)]
}

function withoutMutableFields(spec: JsonObject): JsonObject {
  const { activeDeadlineSeconds: _a, tolerations: _t, terminationGracePeriodSeconds: _g, ...rest } = copyJson(spec)
  for (const list of ['containers', 'initContainers', 'ephemeralContainers']) {
    for (const container of objectsAt(rest, list)) delete container['image']
  }
  return rest
}
