// Parses the options of create, update, patch and delete requests from the query and, for a delete, from the body.

import { forbiddenField, type JsonObject, requiredField, unsupportedValue } from '@kubewire/kube-model/internal/api'
import { badRequest, type FieldError, invalidObject } from '../api-status.ts'
import { parseBooleanParameter } from './list-options.ts'

/** The options of a create, update or patch. */
export interface WriteOptions {
  readonly isDryRun: boolean
  /** The field manager: the `fieldManager` parameter, or else the user agent up to its first slash, or `unknown`. */
  readonly fieldManager: string
  readonly fieldValidation: 'Ignore' | 'Warn' | 'Strict'
  /** The `force` parameter: whether a server-side apply takes over fields that other managers own. */
  readonly isForced: boolean
}

/**
 * Parses the query parameters. If one is invalid, throws a 422 error that names `kind`.
 *
 * @param isApply - true for a patch that is a server-side apply
 */
export function parseWriteOptions(
  query: URLSearchParams,
  kind: 'CreateOptions' | 'UpdateOptions' | 'PatchOptions' | 'DeleteOptions',
  userAgent: string,
  isApply: boolean = false,
): WriteOptions {
  const causes: FieldError[] = []
  const dryRun = query.getAll('dryRun')
  if (dryRun.some((value) => value !== 'All')) {
    causes.push(unsupportedValue('dryRun', dryRun.length === 1 ? dryRun[0] : [...dryRun], ['All']))
  }
  const fieldManager = query.get('fieldManager') ?? ''
  const force = query.get('force')
  if (isApply && fieldManager === '') causes.push(requiredField('fieldManager', 'is required for apply patch'))
  if (kind === 'PatchOptions' && !isApply && force !== null) {
    causes.push(forbiddenField('force', 'may not be specified for non-apply patch'))
  }
  const validation = query.get('fieldValidation') ?? ''
  const allowed = ['', 'Ignore', 'Strict', 'Warn']
  if (kind !== 'DeleteOptions' && !allowed.includes(validation)) {
    causes.push(unsupportedValue('fieldValidation', validation, allowed))
  }
  if (causes.length > 0) throw invalidObject({ group: 'meta.k8s.io', kind }, /* name */ '', causes)
  return {
    isDryRun: dryRun.length > 0,
    fieldManager: fieldManager === '' ? managerOf(userAgent) : fieldManager,
    fieldValidation: validation === '' ? 'Warn' : (validation as 'Ignore' | 'Warn' | 'Strict'),
    isForced: parseBooleanParameter(force),
  }
}

/** The options of a delete. `uid` and `resourceVersion` are its preconditions. */
export interface DeleteOptions {
  readonly isDryRun: boolean
  readonly gracePeriodSeconds: number | undefined
  readonly uid: string | undefined
  readonly resourceVersion: string | undefined
  readonly propagationPolicy: string | undefined
}

/**
 * Combines the options in the body and the query of a DELETE. The body takes precedence, but either can request a dry
 * run. Throws a 422 error for an invalid `propagationPolicy` or `dryRun`, and a 400 error, in kube-apiserver's wording,
 * if `gracePeriodSeconds` in the query is not an integer.
 */
export function parseDeleteOptions(query: URLSearchParams, body: JsonObject): DeleteOptions {
  const preconditions = (body['preconditions'] ?? {}) as JsonObject
  const bodyDryRun = (body['dryRun'] ?? []) as readonly unknown[]
  const policy = body['propagationPolicy'] ?? query.get('propagationPolicy') ?? undefined
  const queryGrace = query.get('gracePeriodSeconds')
  if (queryGrace !== null && !/^-?[0-9]+$/.test(queryGrace)) {
    throw badRequest(`strconv.ParseInt: parsing ${JSON.stringify(queryGrace)}: invalid syntax`)
  }
  const grace = body['gracePeriodSeconds'] ?? queryGrace ?? undefined
  const dryRun = [...query.getAll('dryRun'), ...bodyDryRun]
  const causes: FieldError[] = []
  if (policy !== undefined && !['Background', 'Foreground', 'Orphan'].includes(String(policy))) {
    causes.push(unsupportedValue('propagationPolicy', String(policy), ['Background', 'Foreground', 'Orphan']))
  }
  if (dryRun.some((value) => value !== 'All')) causes.push(unsupportedValue('dryRun', String(dryRun[0]), ['All']))
  if (causes.length > 0) throw invalidObject({ group: 'meta.k8s.io', kind: 'DeleteOptions' }, /* name */ '', causes)
  const textOf = (key: string) => (typeof preconditions[key] === 'string' ? preconditions[key] : undefined)
  return {
    isDryRun: dryRun.length > 0,
    gracePeriodSeconds: grace === undefined || grace === null ? undefined : Number(grace),
    uid: textOf('uid'),
    resourceVersion: textOf('resourceVersion'),
    propagationPolicy: typeof policy === 'string' ? policy : undefined,
  }
}

function managerOf(userAgent: string): string {
  return userAgent === '' ? 'unknown' : (userAgent.split('/', 1)[0] ?? 'unknown')
}
