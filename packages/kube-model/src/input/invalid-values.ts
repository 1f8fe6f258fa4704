// Warns about objects that an API server would reject, but from which a "generator" (of nginx configuration, proxy
// rules or DNS records) can still produce output.

import { checkMetadata, type ObjectFault, validateByKind } from '../api/check-object.ts'
import type { DecodedFields } from '../api/decode-fields.ts'
import { shortenMessage } from '../api/field-error.ts'
import { builtInApiVersions } from '../api-groups.ts'
import { parseFieldPath, printFieldPath } from '../decode/field-path.ts'
import type { EndpointSlice } from '../objects/endpoint-slice.ts'
import { type KubeObject, refOf } from '../objects/meta.ts'
import type { Service } from '../objects/service.ts'
import type { Problem } from '../problem.ts'
import { enumError, typeError } from './field-errors.ts'

/**
 * Returns a warning for each reason why an API server would reject the object.
 *
 * @param stored - the object with defaults applied, as an API server would store it
 * @param decoded - the same object before defaults, with a list of its values that have the wrong type
 */
export function validationWarnings(stored: KubeObject, decoded: DecodedFields): readonly Problem[] {
  return apiValidationErrors(stored, decoded).map(
    ({ field, message }): Problem => ({
      code: 'MODEL_FIELD_VALUE',
      severity: 'warning',
      object: refOf(stored),
      path: field,
      message: shortenMessage(message),
      fallback: 'an API server would reject this object; it is used as it stands',
    }),
  )
}

function apiValidationErrors(stored: KubeObject, decoded: DecodedFields): readonly ObjectFault[] {
  const { object: withoutDefaults, typeErrors } = decoded
  const errors = [
    ...typeErrors.map(typeError),
    // `apiVersion`, if set, must be the current one for the kind. `enumError` returns `undefined` if it is.
    enumError(['apiVersion'], stored.apiVersion, builtInApiVersions.get(stored.kind ?? '') ?? ''),
  ]
  // A Service that sets `clusterIPs` must also set `clusterIP`. No other kind has these fields.
  const { spec }: Service = withoutDefaults
  if (spec?.clusterIPs && !spec.clusterIP)
    errors.push({ fieldPath: ['spec', 'clusterIPs'], message: 'expected clusterIP beside it' })
  // Print the paths, because the validators below report theirs as text, such as `spec.ports[0].name`.
  const basicErrors = errors
    .filter((error) => error !== undefined)
    .map(({ fieldPath, message }) => ({ field: printFieldPath(fieldPath), message }))
  // The validators below require correct types.
  if (typeErrors.length > 0) return basicErrors
  // The validators apply defaults themselves, so they get the object without defaults. A Secret is the exception,
  // because its `stringData` must already be merged into `data`.
  return [
    ...basicErrors,
    ...checkMetadata(stored),
    ...kindSpecificErrors(stored.kind === 'Secret' ? stored : withoutDefaults),
  ]
}

function kindSpecificErrors(object: KubeObject): readonly ObjectFault[] {
  // A proxy that runs without a cluster may have its backends on the same host.
  return validateByKind(object).faults.filter(({ field }) => !isLoopbackEndpoint(object, field))
}

function isLoopbackEndpoint({ endpoints }: EndpointSlice, field: string): boolean {
  // The path has the form `endpoints[i].addresses[j]`.
  const [, endpointIndex, key, addressIndex] = parseFieldPath(field)
  if (key !== 'addresses') return false
  const address = endpoints?.[Number(endpointIndex)]?.addresses?.[Number(addressIndex)] ?? ''
  return /^127(?:\.\d+){3}$|^::1$/.test(address)
}
