// Parses and evaluates the field selectors of lists and watches. Each kind supports a few fields, with the operators
// `=`, `==` and `!=` (apimachinery `fields.ParseSelector`).

import type { ApiObject } from '@kubewire/kube-model/internal/api'
import { badRequest } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'

/** One term of a field selector, such as `spec.nodeName=a`. */
export interface FieldRequirement {
  readonly field: string
  readonly isEqual: boolean
  readonly value: string
}

/**
 * Parses a field selector. Throws kube-apiserver's 400 error for invalid syntax or a field that the kind does not
 * support.
 */
export function parseFieldSelector(text: string, kind: ApiKind): FieldRequirement[] {
  const requirements: FieldRequirement[] = []
  for (const part of splitUnescaped(text)) {
    if (part === '') continue
    const match = /^(.*?)(!=|==|=)(.*)$/s.exec(part)
    if (!match) throw badRequest(`invalid selector: '${text}'; can't understand '${part}'`)
    const [, field = '', operator, value = ''] = match
    checkField(field, kind)
    requirements.push({ field, isEqual: operator !== '!=', value: unescapeValue(value) })
  }
  return requirements
}

/** Reports whether an object matches all requirements. */
export function matchesFieldSelector(
  requirements: readonly FieldRequirement[],
  object: ApiObject,
  kind: ApiKind,
): boolean {
  return requirements.every(({ field, isEqual, value }) => {
    const actual = readField(field, object, kind)
    return isEqual ? actual === value : actual !== value
  })
}

function readField(field: string, object: ApiObject, kind: ApiKind): string {
  if (field === 'metadata.name') return object.metadata.name ?? ''
  if (field === 'metadata.namespace') return object.metadata.namespace ?? ''
  return kind.selectableFields[field]?.(object) ?? ''
}

function checkField(field: string, kind: ApiKind): void {
  if (field === 'metadata.name' || (field === 'metadata.namespace' && kind.isNamespaceSelectable)) return
  if (Object.hasOwn(kind.selectableFields, field)) return
  // kube-apiserver has two messages for an unsupported field. The style `own` marks custom resources and the built-in
  // kinds with selectable fields of their own, such as Pods with `spec.nodeName`.
  throw badRequest(
    kind.selectorErrorStyle === 'own'
      ? `field label not supported: ${field}`
      : `"${field}" is not a known field selector: only "metadata.name", "metadata.namespace"`,
  )
}

/** Splits at the commas that are not escaped with a backslash. */
function splitUnescaped(text: string): string[] {
  return text.match(/(?:\\.|[^,\\])+/gs) ?? []
}

function unescapeValue(value: string): string {
  return value.replaceAll(/\\([\\,=])/g, '$1')
}
