// Validates manifests as an API server would, for load-files.ts. An object with invalid values is reported but still
// analysed, so that users can see what it would do. Objects read from a cluster have already passed these checks.

import type { CheckedObject } from '@kubewire/analysis'
import { parseFieldPath } from '@kubewire/analysis/internal'
import { type KubeObject, type Problem, refOf, type Secret, withDefaultNamespace } from '@kubewire/kube-model'
import { withApiDefaults } from '@kubewire/kube-model/infer'
import { checkMetadata, type ObjectFault, shortenMessage, validateByKind } from '@kubewire/kube-model/internal/api'
import type { ManifestObject } from '@kubewire/kube-model/manifest'
import { checkFieldTypes } from './object-shape.ts'

/** Checks the types of an object's fields, and then their values. */
export function validateObject(manifest: ManifestObject): CheckedObject {
  const { object, problems } = checkFieldTypes(manifest)
  return object === undefined
    ? { problems }
    : { object, problems: [...problems, ...validationProblems({ ...manifest, object })] }
}

/**
 * Returns a problem, in the API server's wording, for each invalid value in the metadata, in the fields that are
 * specific to the object's kind, and in a workload's selector. A problem's `fallback` tells the user its consequence.
 */
export function validationProblems({ object, positionOf }: ManifestObject): readonly Problem[] {
  const refusal = ({ field, message }: ObjectFault): Problem => ({
    code: 'CLI_REFUSED',
    severity: 'error',
    object: refOf(withDefaultNamespace(object)),
    path: field,
    message: shortenMessage(message),
    fallback: `the API server rejects this ${object.kind}`,
    position: positionOf(parseFieldPath(field)),
  })
  const warning = (fault: ObjectFault): Problem => ({
    ...refusal(fault),
    code: 'CLI_INVALID_VALUE',
    severity: 'warning',
  })
  const { faults, isAdvisory } = validateByKind(object.kind === 'Secret' ? withApiDefaults(object) : object)
  const mayHavePlaceholders = isAdvisory || object.kind === 'NetworkPolicy'
  return [
    ...metadataErrors(object).map(refusal),
    ...faults
      .filter((fault) => !(mayHavePlaceholders && isAboutPlaceholder(object, fault)))
      .map(isAdvisory ? warning : refusal),
    ...selectorErrors(object).map(refusal),
  ]
}

/** Matches the start of a variable, of a value that SOPS has encrypted, or of a reference such as `<path:…>`. */
const placeholderPattern = /\$|\{[{%]|ENC\[|^<\S+>$/

/** Reports whether an error concerns a value that is replaced before the object is applied. */
function isAboutPlaceholder({ kind, data, stringData }: Secret, { field, message }: ObjectFault): boolean {
  // The errors of a Secret do not quote its values.
  const key = kind === 'Secret' ? /^data\["?(.*?)"?\]$/.exec(field)?.[1] : undefined
  const value = key === undefined ? '' : (stringData?.[key] ?? data?.[key] ?? '')
  return placeholderPattern.test(message) || placeholderPattern.test(value)
}

/**
 * Validates the metadata. An error is dropped if its message, which quotes the invalid value, contains the start of a
 * variable (`$`, `{{`, `{%`), because variables are usually substituted before the object is applied.
 */
function metadataErrors(object: KubeObject): readonly ObjectFault[] {
  return checkMetadata(object).filter(({ message }) => !/\$|\{[{%]/.test(message))
}

/** Reports a workload whose `matchLabels` do not match its own Pod template (Kubernetes pkg/apis/apps/validation). */
function selectorErrors(object: KubeObject): readonly ObjectFault[] {
  if (!['DaemonSet', 'Deployment', 'ReplicaSet', 'StatefulSet'].includes(object.kind ?? '')) return []
  const { spec } = object as { readonly spec?: WorkloadSpec }
  const { labels = {} } = spec?.template?.metadata ?? {}
  const matchLabels = Object.entries(spec?.selector?.matchLabels ?? {})
  if (matchLabels.every(([key, value]) => labels[key] === value)) return []
  const message = `Invalid value: ${JSON.stringify(labels)}: \`selector\` does not match template \`labels\``
  return [{ field: 'spec.template.metadata.labels', message }]
}

interface WorkloadSpec {
  readonly selector?: { readonly matchLabels?: { readonly [key: string]: string } }
  readonly template?: KubeObject
}
