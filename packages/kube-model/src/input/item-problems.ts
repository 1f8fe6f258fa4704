// Converts the findings about one input object to the errors and warnings that the user sees.
// A "protection" is a setting that restricts access, such as source ranges or authentication. If a mistake would
// disable one, the object is skipped instead of being used without it.

import type { DecodedFields, UndeclaredField } from '../api/decode-fields.ts'
import { type KubeObject, refOf } from '../objects/meta.ts'
import { type Problem, quoteFound } from '../problem.ts'
import { type FieldPathError, suggestFieldName } from './field-errors.ts'
import type { ProtectionCheck } from './item-result.ts'
import type { InputItem } from './source-items.ts'

/**
 * Returns an object's errors and warnings. The object is skipped if there is any error.
 *
 * @param decoded - the result of checking the object against its kind's schema, which lists its unknown fields
 * @param apiError - a mistake that makes the object unusable, and for which an API server would reject it
 */
export function buildProblems(
  item: InputItem,
  object: KubeObject,
  decoded: DecodedFields,
  protectionCheck: ProtectionCheck | undefined,
  apiError: FieldPathError | undefined,
): { readonly errors: readonly Problem[]; readonly warnings: readonly Problem[] } {
  const { misplacedProtections = [], accessWideningErrors = [], warnings = [] } = protectionCheck ?? {}
  // Misplaced protections are always reported. Other mistakes in protections are reported only without an `apiError`.
  const protectionErrors = apiError ? misplacedProtections : [...misplacedProtections, ...accessWideningErrors]
  const errors = protectionErrors.map((error) => buildFieldProblem(item, object, error, 'this object is skipped'))
  if (apiError)
    errors.push(buildFieldProblem(item, object, apiError, 'this object is skipped, as an API server would reject it'))
  const isSkipped = errors.length > 0
  // If the object is skipped only because of its protections, those errors suffice, so unknown fields are not reported.
  if (isSkipped && !apiError) return { errors, warnings }
  const unknownFields = decoded.unknownFields.flatMap(
    (field) => unknownFieldProblem(item, object, field, { isSkipped }) ?? [],
  )
  return { errors, warnings: [...unknownFields, ...warnings] }
}

/** Builds the error for one field of an object. `fallback` tells the user what happens instead. */
function buildFieldProblem(
  { positionOf }: InputItem,
  object: KubeObject,
  { fieldPath, message }: FieldPathError,
  fallback: string,
): Problem {
  const location = {
    object: refOf(object),
    path: fieldPath.join('.'),
    ...(positionOf && { position: positionOf(fieldPath) }),
  }
  return { code: 'MODEL_FIELD_TYPE', severity: 'error', ...location, message, fallback }
}

function unknownFieldProblem(
  item: InputItem,
  object: KubeObject,
  field: UndeclaredField,
  { isSkipped }: { readonly isSkipped: boolean },
): Problem | undefined {
  const { parentPath, name } = field
  const suggestion = suggestFieldName(field)
  // Report only likely typos in two cases: the object is skipped anyway, or it has a UID. An object with a UID came
  // from a cluster, whose Kubernetes version may have newer fields.
  if (suggestion === undefined && (isSkipped || object.metadata?.uid !== undefined)) return undefined
  const message = `unknown field ${quoteFound(name)}${suggestion === undefined ? '' : `, did you mean ${suggestion}?`}`
  const problem = buildFieldProblem(item, object, { fieldPath: [...parentPath, name], message }, 'the field is ignored')
  return { ...problem, code: 'MODEL_FIELD_UNKNOWN', severity: 'warning', path: parentPath.join('.') }
}
