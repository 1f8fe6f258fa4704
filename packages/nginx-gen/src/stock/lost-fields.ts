// Finds the routing fields that an Ingress has "lost": its author wrote them, but misspelled (`hots: a.example`) or at
// the wrong indentation. Without such a field, the Ingress matches other requests than intended.
//
// `DecodedFields` is the result of checking an object against its schema. It lists the `unknownFields`, and the values
// of the wrong type (`typeErrors`). A `FieldPathError` is a message with the path to its field.

import type { Ingress } from '@kubewire/kube-model'
import { type DecodedFields, type FieldPathError, suggestFieldName } from '@kubewire/kube-model/internal/input'

/**
 * Returns the routing fields (`host`, `path`, …) that an Ingress lacks because they are misspelled or in the wrong
 * place.
 */
export function lostFields(
  decoded: DecodedFields,
  ingress: Ingress,
): readonly (FieldPathError & { readonly field: string })[] {
  const unknown = [...decoded.unknownFields, ...fieldsMisplacedInMetadata(decoded, ingress)]
  if (unknown.length === 0) return []
  const { spec } = ingress
  const rules = spec?.rules ?? []
  const paths = rules.flatMap(({ http }) => http?.paths ?? [])
  const isMissing: { readonly [field: string]: boolean } = {
    spec: spec === undefined,
    ingressClassName: spec?.ingressClassName === undefined,
    tls: spec?.tls === undefined,
    rules: rules.length === 0,
    host: rules.length === 0 || rules.some(({ host }) => host === undefined),
    http: rules.some(({ http }) => http === undefined),
    paths: rules.some(({ http }) => http?.paths === undefined),
    path: paths.some(({ path }) => path === undefined),
    pathType: paths.some(({ pathType }) => pathType === undefined),
  }
  return unknown.flatMap((unknownField) => {
    // The unknown field is either a typo of a missing one (`suggestFieldName`), or a missing one at the wrong level.
    const field = [suggestFieldName(unknownField), unknownField.name].find((name) => isMissing[name ?? ''] === true)
    if (field === undefined || unknownField.value === null) return []
    // A missing `pathType` means Prefix, so only a lost `Exact` matters.
    if (field === 'pathType' && unknownField.value !== 'Exact') return []
    const message =
      field === unknownField.name ? 'the field does not belong here' : `unknown field, did you mean ${field}?`
    return { field, fieldPath: [...unknownField.parentPath, unknownField.name], message }
  })
}

/**
 * Returns the labels and annotations that may be wrongly indented fields of the Ingress: values that are not strings,
 * and an entry named `path` whose value starts with `/`. An annotation named `path` counts only if the Ingress has a
 * path entry that lacks `path` and whose type is not `ImplementationSpecific`.
 */
function fieldsMisplacedInMetadata(
  { typeErrors }: DecodedFields,
  { metadata, spec }: Ingress,
): DecodedFields['unknownFields'] {
  // No field is defined in labels or annotations, so there are no known names to suggest.
  const declaredFields = new Map()
  // For example, a `rules` list that was indented under `annotations`.
  const fields = typeErrors.flatMap(({ path, mapKey, value }) =>
    mapKey === undefined ? [] : { parentPath: path, name: mapKey, value, declaredFields },
  )
  const needsPath = spec?.rules?.some(({ http }) =>
    http?.paths?.some(({ path, pathType }) => !path && pathType !== 'ImplementationSpecific'),
  )
  for (const map of ['labels', 'annotations'] as const) {
    if (map === 'annotations' && !needsPath) continue
    const value = String(metadata?.[map]?.['path'])
    if (value.startsWith('/')) fields.push({ parentPath: ['metadata', map], name: 'path', value, declaredFields })
  }
  return fields
}
