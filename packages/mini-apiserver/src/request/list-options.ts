// Parses and validates the query parameters of list and watch requests, by the rules of apimachinery's ListOptions.
// Error messages imitate those of kube-apiserver, which is why some name Go's `strconv` functions.

import { forbiddenField, unsupportedValue } from '@kubewire/kube-model/internal/api'
import { badRequest, type FieldError, internalError, invalidObject } from '../api-status.ts'

/** The parsed parameters of a list or watch request. */
export interface ParsedListOptions {
  readonly labelSelector: string
  readonly fieldSelector: string
  /** 0 means no limit. */
  readonly limit: number
  readonly continueToken: string
  /** As sent: `''` if unset, `'0'` for any version, or a specific version. */
  readonly resourceVersion: string
  readonly resourceVersionMatch: string
  readonly isWatch: boolean
  readonly allowsBookmarks: boolean
  /** `undefined` if `sendInitialEvents` is absent or empty. Validation treats that differently from `false`. */
  readonly sendsInitialEvents: boolean | undefined
  readonly timeoutSeconds: number | undefined
}

/**
 * Parses the parameters. Throws kube-apiserver's error for an invalid value or combination.
 *
 * @param isLegacyWatch - true for the deprecated form of a watch, with `/watch/` in the path
 */
export function parseListOptions(query: URLSearchParams, isLegacyWatch: boolean): ParsedListOptions {
  const initialEventsParameter = query.get('sendInitialEvents')
  const timeout = query.get('timeoutSeconds')
  const options: ParsedListOptions = {
    labelSelector: query.get('labelSelector') ?? '',
    fieldSelector: query.get('fieldSelector') ?? '',
    limit: Math.max(0, parseInteger(query.get('limit'))),
    continueToken: query.get('continue') ?? '',
    resourceVersion: query.get('resourceVersion') ?? '',
    resourceVersionMatch: query.get('resourceVersionMatch') ?? '',
    isWatch: isLegacyWatch || parseBooleanParameter(query.get('watch')),
    allowsBookmarks: parseBooleanParameter(query.get('allowWatchBookmarks')),
    sendsInitialEvents:
      initialEventsParameter === null || initialEventsParameter === ''
        ? undefined
        : parseBooleanParameter(initialEventsParameter),
    timeoutSeconds: timeout === null ? undefined : parseInteger(timeout),
  }
  const causes = options.isWatch ? watchOptionErrors(options) : listOptionErrors(options)
  if (causes.length > 0) throw invalidObject({ group: 'meta.k8s.io', kind: 'ListOptions' }, /* name */ '', causes)
  checkResourceVersion(options)
  return options
}

/**
 * Parses a boolean query parameter. An absent one is false. Any value other than `false` and `0` is true, even an empty
 * one (Source: apimachinery `runtime.Convert_Slice_string_To_bool`).
 */
export function parseBooleanParameter(value: string | null): boolean {
  return value !== null && value !== 'false' && value !== '0'
}

function parseInteger(value: string | null): number {
  if (value === null || value === '') return 0
  if (!/^[+-]?[0-9]+$/.test(value)) {
    throw badRequest(`strconv.ParseInt: parsing ${JSON.stringify(value)}: invalid syntax`)
  }
  return Number(value)
}

const matchParameter = 'resourceVersionMatch'

function listOptionErrors({
  resourceVersion,
  resourceVersionMatch,
  continueToken,
  sendsInitialEvents,
}: ParsedListOptions): FieldError[] {
  const causes: FieldError[] = []
  if (sendsInitialEvents !== undefined) {
    causes.push(forbiddenField('sendInitialEvents', 'sendInitialEvents is forbidden for list'))
  }
  if (resourceVersionMatch === '') return causes
  if (continueToken !== '')
    causes.push(forbiddenField(matchParameter, `${matchParameter} is forbidden when continue is provided`))
  if (resourceVersion === '') {
    causes.push(forbiddenField(matchParameter, `${matchParameter} is forbidden unless resourceVersion is provided`))
  }
  if (resourceVersionMatch !== 'Exact' && resourceVersionMatch !== 'NotOlderThan') {
    causes.push(unsupportedValue(matchParameter, resourceVersionMatch, ['Exact', 'NotOlderThan', '']))
  }
  if (resourceVersionMatch === 'Exact' && resourceVersion === '0') {
    causes.push(forbiddenField(matchParameter, `${matchParameter} "Exact" is forbidden for resourceVersion "0"`))
  }
  return causes
}

function watchOptionErrors({
  resourceVersionMatch,
  continueToken,
  sendsInitialEvents,
}: ParsedListOptions): FieldError[] {
  const causes: FieldError[] = []
  if (sendsInitialEvents !== undefined) {
    if (resourceVersionMatch === '') {
      causes.push(
        forbiddenField(matchParameter, `sendInitialEvents requires setting ${matchParameter} to NotOlderThan`),
      )
    } else if (resourceVersionMatch !== 'NotOlderThan') {
      causes.push(unsupportedValue(matchParameter, resourceVersionMatch, ['NotOlderThan']))
    }
  } else if (resourceVersionMatch !== '') {
    causes.push(
      forbiddenField(matchParameter, `${matchParameter} is forbidden for watch unless sendInitialEvents is provided`),
    )
  }
  if (continueToken !== '') causes.push(forbiddenField('continue', 'continue is forbidden for watch'))
  return causes
}

function checkResourceVersion({ resourceVersion, continueToken, isWatch }: ParsedListOptions): void {
  if (continueToken !== '' && resourceVersion !== '' && resourceVersion !== '0') {
    throw badRequest('specifying resource version is not allowed when using continue')
  }
  if (/^[0-9]*$/.test(resourceVersion)) return
  const problem = `resourceVersion: Invalid value: ${JSON.stringify(resourceVersion)}: strconv.ParseUint: parsing ${JSON.stringify(resourceVersion)}: invalid syntax`
  // COMPAT: kube-apiserver responds to a watch with a 500 whose `Status` has no `reason`, but to a list with a 400.
  throw isWatch ? internalError(problem) : badRequest(`invalid resource version: ${problem}`)
}
