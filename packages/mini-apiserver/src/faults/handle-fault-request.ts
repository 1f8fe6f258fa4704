// The `/__faults` endpoint, which makes the API server misbehave on purpose in order to test its clients. For example,
// the rule `stall,verb=watch,after=5s` stalls a watch after five seconds. POST adds rules, DELETE clears them, and GET
// changes nothing. All three respond with the active rules.

import { isObject, type JsonObject } from '@kubewire/kube-model/internal/api'
import { badRequest, forbidden, methodNotAllowed } from '../api-status.ts'
import { decodeText } from '../request/decode-body.ts'
import type { ApiRequest } from '../request/request.ts'
import type { ApiResponse } from '../verbs/api-response.ts'
import type { FaultRules } from './faults.ts'
import { parseFault, parseFaultObject } from './parse-fault.ts'

export function isFaultPath(path: string): boolean {
  return path === '/__faults'
}

/** Handles a request to `/__faults`. Only the administrator may use it. */
export async function handleFaultRequest(request: ApiRequest, faults: FaultRules): Promise<ApiResponse> {
  if (!request.user.isAdmin)
    throw forbidden({ group: '', plural: 'faults', kind: '' }, '', 'only the administrator may inject faults')
  if (request.method === 'POST') {
    const parsed = parseBody(decodeText(await request.readBody()))
    // If any rule is invalid, none is added.
    const firstInvalid = parsed.find((result) => 'error' in result)
    if (firstInvalid && 'error' in firstInvalid) throw badRequest(firstInvalid.error)
    for (const result of parsed) if ('rule' in result) faults.add(result.rule)
  } else if (request.method === 'DELETE') faults.clear()
  else if (request.method !== 'GET') throw methodNotAllowed()
  const items = faults.list().map((rule) => ({ ...rule }))
  return { kind: 'document', status: 200, document: { kind: 'FaultList', items } as JsonObject }
}

/**
 * Returns a rule or an error for each entry of a POST body. The body is either text with one rule per line, or JSON:
 * an object such as `{"kind":"stall","verb":"watch"}`, or an array of such objects.
 */
function parseBody(text: string): ReturnType<typeof parseFault>[] {
  const trimmed = text.trim()
  if (!/^[{[]/.test(trimmed)) return trimmed.split('\n').map(parseFault)
  let value: unknown
  try {
    value = JSON.parse(trimmed)
  } catch (error) {
    return [{ error: (error as Error).message }]
  }
  const list = Array.isArray(value) ? value : [value]
  return list.map((item) => (isObject(item) ? parseFaultObject(item) : { error: 'expected an object' }))
}
