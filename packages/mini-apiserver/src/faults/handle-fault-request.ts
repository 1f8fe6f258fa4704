// The `/__faults` endpoint for fault injection. GET lists the active rules, POST adds one or more as JSON or text, and
// DELETE clears them.

import { isObject, type JsonObject } from '@kubewire/kube-model/internal/api'
import { badRequest, forbidden, methodNotAllowed } from '../api-status.ts'
import { decodeText } from '../request/decode-body.ts'
import type { ApiRequest } from '../request/request.ts'
import type { ApiResponse } from '../verbs/api-response.ts'
import type { FaultRules } from './faults.ts'
import { faultOf, parseFault } from './parse-fault.ts'

export function isFaultPath(path: string): boolean {
  return path === '/__faults'
}

/** Handles a request to `/__faults`. Only the administrator may use it. */
export async function handleFaultRequest(request: ApiRequest, faults: FaultRules): Promise<ApiResponse> {
  if (!request.user.isAdmin)
    throw forbidden({ group: '', plural: 'faults', kind: '' }, '', 'only the administrator may inject faults')
  if (request.method === 'POST') {
    const parsed = parseBody(decodeText(await request.body()))
    const firstInvalid = parsed.find((result) => 'error' in result)
    if (firstInvalid && 'error' in firstInvalid) throw badRequest(firstInvalid.error)
    for (const result of parsed) if ('rule' in result) faults.add(result.rule)
  } else if (request.method === 'DELETE') faults.clear()
  else if (request.method !== 'GET') throw methodNotAllowed()
  const items = faults.list().map((rule) => ({ ...rule }))
  return { kind: 'document', status: 200, document: { kind: 'FaultList', items } as JsonObject }
}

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
  return list.map((item) => (isObject(item) ? faultOf(item) : { error: 'expected an object' }))
}
