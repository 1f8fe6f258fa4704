// An object of a file is held against the type of its kind before anything reads it, as an API server would: what
// does not fit is left out with a problem for each field, and null fields count as absent.

import { builtInVersions, parseFieldPath } from '@kubewire/analysis/internal'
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

/**
 * Custom kinds have no schema here, except for `metadata`, which is the same for all kinds. Of a custom workload, the
 * fields that are read are checked as a Deployment's.
 */
function checkKind(object: KubeObject): ReturnType<typeof checkShape> {
  const { kind = '', spec } = object as KubeObject & { readonly spec?: { replicas?: unknown; template?: unknown } }
  const version = builtInVersions.get(kind)
  if (version !== undefined)
    return checkStoredShape(object as never, `${version === 'v1' ? 'core' : version.split(/[./]/)[0]}.${kind}`)
  if (!workloadKinds.has(kind)) {
    const { metadata, ...rest } = object
    const checked = checkShape({ metadata } as never, 'core.Namespace')
    return { object: { ...rest, ...checked.object } as never, misfits: checked.misfits, unknown: [] }
  }
  const workload = { ...object, spec: { replicas: spec?.replicas, template: spec?.template }, status: undefined }
  return { ...checkShape(workload as never, 'apps.Deployment'), unknown: [] }
}

/** The object without null fields, or what is wrong with it. Only for kinds that are read. */
export function shapeObject({ object, positionOf }: ManifestObject): {
  readonly object?: KubeObject
  readonly problems: readonly Problem[]
} {
  const { object: shaped, misfits, unknown } = checkKind(object)
  const { name, namespace } = textsOf(shaped['metadata'])
  const problem = (path: string, message: string): Problem => ({
    code: 'CLI_OBJECT_SHAPE',
    severity: 'error',
    object: { kind: object.kind ?? '', ...(namespace === '' ? {} : { namespace }), name: name || '(unnamed)' },
    path,
    message,
    fallback: 'this object is skipped',
    position: positionOf(parseFieldPath(path)),
  })
  if (misfits.length === 0 && name === '' && !('generateName' in (object.metadata ?? {}))) {
    return { problems: [problem('metadata.name', 'expected a name, found none')] }
  }
  if (misfits.length === 0) {
    const whole = shaped as unknown as KubeObject
    const ref = refOf(withDefaultNamespace(whole))
    return { object: whole, problems: unknown.map((field) => unknownProblem(field, ref, positionOf)) }
  }
  return {
    problems: misfits.map(({ path, expected, found }) => {
      // Problems end up in CI logs.
      const isSecret = object.kind === 'Secret' && /^(?:data|stringData)\b/.test(path) && typeof found !== 'object'
      return problem(path, `expected ${expected}, found ${isSecret ? `a ${typeof found}` : wordsFor(found)}`)
    }),
  }
}

// A typing error is the usual reason, and the silent kind: nothing comes of the field.
function unknownProblem(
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

function textsOf(metadata: unknown): { readonly name: string; readonly namespace: string } {
  const { name, namespace } = (metadata ?? {}) as { readonly [key: string]: unknown }
  return { name: typeof name === 'string' ? name : '', namespace: typeof namespace === 'string' ? namespace : '' }
}

// YAML reads 8 and yes as a number and a truth where a text was meant: the words say which it is.
function wordsFor(found: unknown): string {
  if (typeof found === 'string') return quoteFound(found)
  if (Array.isArray(found)) return 'a list'
  if (typeof found === 'object' && found !== null) return 'an object'
  return found === null ? 'null' : `the ${typeof found} ${String(found)}`
}
