// Parses and validates the query parameters of list and watch requests, for `handleResource`. The rules are those of
// apimachinery's ListOptions.

import { forbiddenField, notSupported } from '@kubewire/kube-model/internal/api'
import { badRequest, type FieldError, internalError, invalid } from '../api-status.ts'

/** The parsed parameters of a list or watch request. */
export interface ListQuery {
  readonly labelSelector: string
  readonly fieldSelector: string
  /** 0 means no limit. */
  readonly limit: number
  readonly continueToken: string
  /** As sent: `''`, `'0'` or a version. */
  readonly resourceVersion: string
  readonly resourceVersionMatch: string
  readonly isWatch: boolean
  readonly allowsBookmarks: boolean
  readonly sendsInitialEvents: boolean | undefined
  readonly timeoutSeconds: number | undefined
}

/**
 * Parses the parameters. Throws kube-apiserver's error for an invalid value or combination.
 *
 * @param isLegacyWatch - true for the deprecated form of a watch, with `/watch/` in the path
 */
export function parseListOptions(query: URLSearchParams, isLegacyWatch: boolean): ListQuery {
  const initialEventsParameter = query.get('sendInitialEvents')
  const timeout = query.get('timeoutSeconds')
  const options: ListQuery = {
    labelSelector: query.get('labelSelector') ?? '',
    fieldSelector: query.get('fieldSelector') ?? '',
    limit: Math.max(0, integer(query.get('limit'))),
    continueToken: query.get('continue') ?? '',
    resourceVersion: query.get('resourceVersion') ?? '',
    resourceVersionMatch: query.get('resourceVersionMatch') ?? '',
    isWatch: isLegacyWatch || isTrue(query.get('watch')),
    allowsBookmarks: isTrue(query.get('allowWatchBookmarks')),
    sendsInitialEvents:
      initialEventsParameter === null || initialEventsParameter === '' ? undefined : isTrue(initialEventsParameter),
    timeoutSeconds: timeout === null ? undefined : integer(timeout),
  }
  const causes = options.isWatch ? watchCauses(options) : listCauses(options)
  if (causes.length > 0) throw invalid({ group: 'meta.k8s.io', kind: 'ListOptions' }, '', causes)
  checkVersion(options)
  return options
}

/**
 * Parses a boolean query parameter. Any value other than `false` and `0` is true (Go
 * `runtime.Convert_Slice_string_To_bool`).
 */
export function isTrue(value: string | null): boolean {
  return value !== null && value !== 'false' && value !== '0'
}

function integer(value: string | null): number {
  if (value === null || value === '') return 0
  if (!/^[+-]?[0-9]+$/.test(value)) {
    throw badRequest(`strconv.ParseInt: parsing ${JSON.stringify(value)}: invalid syntax`)
  }
  return Number(value)
}

const matchParameter = 'resourceVersionMatch'

function listCauses({
  resourceVersion,
  resourceVersionMatch,
  continueToken,
  sendsInitialEvents,
}: ListQuery): FieldError[] {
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
    causes.push(notSupported(matchParameter, resourceVersionMatch, ['Exact', 'NotOlderThan', '']))
  }
  if (resourceVersionMatch === 'Exact' && resourceVersion === '0') {
    causes.push(forbiddenField(matchParameter, `${matchParameter} "Exact" is forbidden for resourceVersion "0"`))
  }
  return causes
}

function watchCauses({ resourceVersionMatch, continueToken, sendsInitialEvents }: ListQuery): FieldError[] {
  const causes: FieldError[] = []
  if (sendsInitialEvents !== undefined) {
    if (resourceVersionMatch === '') {
      causes.push(
        forbiddenField(matchParameter, `sendInitialEvents requires setting ${matchParameter} to NotOlderThan`),
      )
    } else if (resourceVersionMatch !== 'NotOlderThan') {
      causes.push(notSupported(matchParameter, resourceVersionMatch, ['NotOlderThan']))
    }
  } else if (resourceVersionMatch !== '') {
    causes.push(
      forbiddenField(matchParameter, `${matchParameter} is forbidden for watch unless sendInitialEvents is provided`),
    )
  }
  if (continueToken !== '') causes.push(forbiddenField('continue', 'continue is forbidden for watch'))
  return causes
}

function checkVersion({ resourceVersion, continueToken, isWatch }: ListQuery): void {
  if (continueToken !== '' && resourceVersion !== '' && resourceVersion !== '0') {
    throw badRequest('specifying resource version is not allowed when using continue')
  }
  if (/^[0-9]*$/.test(resourceVersion)) return
  const problem = `resourceVersion: Invalid value: ${JSON.stringify(resourceVersion)}: strconv.ParseUint: parsing ${JSON.stringify(resourceVersion)}: invalid syntax`
  // COMPAT: a watch gets a 500 without a reason, whereas a list gets a 400.
  throw isWatch ? internalError(problem) : badRequest(`invalid resource version: ${problem}`)
}
