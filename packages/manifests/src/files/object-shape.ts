// Checks the field types of a manifest against the schema of its kind, before any other code reads it. An object with a
// type error is skipped, with a problem for each field. Null fields count as absent.

import { builtInApiVersions, parseFieldPath } from '@kubewire/analysis/internal'
import {
  type KubeObject,
  type ObjectRef,
  type Problem,
  quoteFound,
  refOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { workloadKinds } from '@kubewire/kube-model/infer'
import { checkShape, checkStoredShape, type UnknownField } from '@kubewire/kube-model/internal/api'
import type { ManifestObject } from '@kubewire/kube-model/manifest'
import { fieldsOf, nonEmptyFields, type UnvalidatedFields } from '../fields.ts'

/**
 * Checks an object against its kind's schema. The result has a copy of the object, its type errors (`misfits`) and its
 * unknown fields.
 *
 * Custom kinds have no schema here, so only some of their fields are checked, and none counts as unknown. In a custom
 * workload, such as an Argo Rollout, `metadata`, `replicas` and `template` are checked as a Deployment's, and the copy
 * keeps `workloadRef`, but omits `status` and the rest of `spec`. In any other kind, only `metadata` is checked, as a Namespace's.
 */
function checkAgainstKindSchema(object: KubeObject): ReturnType<typeof checkShape> {
  const { kind = '', spec } = object as KubeObject & { readonly spec?: UnvalidatedFields }
  const version = builtInApiVersions.get(kind)
  if (version !== undefined) {
    // A schema's name begins with the first label of its API group, as in `networking.Ingress`.
    const group = version === 'v1' ? 'core' : version.split(/[./]/)[0]
    // Unlike `checkShape`, this also normalizes kinds such as Service to the form that the API server would store.
    return checkStoredShape(object as never, `${group}.${kind}`)
  }
  if (!workloadKinds.has(kind)) {
    const { metadata, ...rest } = object
    const checked = checkShape({ metadata } as never, 'core.Namespace')
    return { object: { ...rest, ...checked.object } as never, misfits: checked.misfits, unknown: [] }
  }
  const workload = {
    ...object,
    spec: { replicas: spec?.['replicas'], template: spec?.['template'] },
    status: undefined,
  }
  const { object: copy, misfits } = checkShape(workload as never, 'apps.Deployment')
  const workloadRef = nonEmptyFields(fieldsOf(spec?.['workloadRef']))
  const kept = workloadRef && { spec: { ...fieldsOf(copy['spec']), workloadRef } }
  return { object: { ...copy, ...kept } as never, misfits, unknown: [] }
}

/**
 * Returns the object without null fields, with a warning for each unknown field. If it has a type error, or neither
 * `name` nor `generateName`, returns only the problems. A problem's `fallback` tells the user its consequence.
 */
export function checkFieldTypes({ object, positionOf }: ManifestObject): {
  readonly object?: KubeObject
  readonly problems: readonly Problem[]
} {
  const { object: decoded, misfits: typeErrors, unknown } = checkAgainstKindSchema(object)
  const { name, namespace } = nameAndNamespaceOf(decoded['metadata'])
  const problem = (path: string, message: string): Problem => ({
    code: 'CLI_OBJECT_SHAPE',
    severity: 'error',
    object: { kind: object.kind ?? '', ...(namespace === '' ? {} : { namespace }), name: name || '(unnamed)' },
    path,
    message,
    fallback: 'this object is skipped',
    position: positionOf(parseFieldPath(path)),
  })
  if (typeErrors.length > 0) {
    const problems = typeErrors.map(({ path, expected, found }) => {
      // Never print a Secret's value, because problems end up in CI logs.
      const isSecret = object.kind === 'Secret' && /^(?:data|stringData)\b/.test(path) && typeof found !== 'object'
      return problem(path, `expected ${expected}, found ${isSecret ? `a ${typeof found}` : describeValue(found)}`)
    })
    return { problems }
  }
  const hasName = name !== '' || 'generateName' in (object.metadata ?? {})
  if (!hasName) return { problems: [problem('metadata.name', 'expected a name, found none')] }
  const valid = decoded as unknown as KubeObject
  const ref = refOf(withDefaultNamespace(valid))
  return { object: valid, problems: unknown.map((field) => unknownFieldWarning(field, ref, positionOf)) }
}

// An unknown field is usually a typo, which would otherwise silently have no effect.
function unknownFieldWarning(
  { path, meant }: UnknownField,
  object: ObjectRef,
  positionOf: ManifestObject['positionOf'],
): Problem {
  const hint = meant === undefined ? '' : `; did you mean ${meant}?`
  return {
    code: 'CLI_UNKNOWN_FIELD',
    severity: 'warning',
    object,
    path,
    message: `unknown field ${quoteFound(path.split('.').at(-1) ?? '')}${hint}`,
    fallback: 'kubectl apply rejects the object',
    position: positionOf(parseFieldPath(path)),
  }
}

function nameAndNamespaceOf(metadata: unknown): { readonly name: string; readonly namespace: string } {
  const { name, namespace } = (metadata ?? {}) as { readonly [key: string]: unknown }
  return { name: typeof name === 'string' ? name : '', namespace: typeof namespace === 'string' ? namespace : '' }
}

// Describes a value with its type, because YAML may have read an intended string such as `8` as a number or boolean.
function describeValue(found: unknown): string {
  if (typeof found === 'string') return quoteFound(found)
  if (Array.isArray(found)) return 'a list'
  if (typeof found === 'object' && found !== null) return 'an object'
  return found === null ? 'null' : `the ${typeof found} ${String(found)}`
}
