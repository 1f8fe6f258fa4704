// Scenarios of `connections`: the questions of `kubewire explain`, each with the verdict that it must have.

import { ArgumentError, explain, type Input, printDiagnosis } from '@kubewire/analysis'
import { type KubeObject, printRef, quoteFound } from '@kubewire/kube-model'
import { anyOf, type CaseFile, type CaseKeys, type ProbeResult } from '@kubewire/kube-model/cases'

interface ConnectionCase {
  readonly note?: string
  readonly from?: string
  readonly to?: string
  readonly method?: string
  readonly headers?: { readonly [name: string]: string }
  readonly expect?: { readonly verdict?: string; readonly cause?: string }
}

/** The keys of such a file. */
export const connectionCaseKeys: CaseKeys = {
  ...anyOf('about cluster complete'),
  connections: { ...anyOf('note from to method headers'), expect: anyOf('verdict cause') },
}

/** @throws ArgumentError when a connection is malformed, or its client is not among the objects */
export async function runConnections(
  { data }: CaseFile,
  manifests: Input | undefined,
): Promise<readonly ProbeResult[]> {
  const own = (data['cluster'] ?? []) as readonly KubeObject[]
  const source = manifests !== undefined && own.length === 0 ? manifests : [...(manifests?.objects ?? []), ...own]
  const results: ProbeResult[] = []
  for (const [at, one] of (data['connections'] as readonly ConnectionCase[]).entries()) {
    const { from = '', to = '', method = 'GET', headers = {}, expect: { verdict, cause } = {} } = one
    if (!['reaches', 'fails', 'partly', 'unknown'].includes(verdict ?? ''))
      throw new ArgumentError(
        `connections[${at}].expect.verdict: expected reaches, fails, partly or unknown, found ${quoteFound(verdict)}`,
      )
    const question = { from, to, method, headers: Object.entries(headers).map((header) => header.join(': ')) }
    const diagnosis = await explain(source, question, { isComplete: data['complete'] === true })
    const object = diagnosis.cause?.object
    const holds =
      diagnosis.verdict === verdict && (cause === undefined || (object !== undefined && printRef(object) === cause))
    const detail = `expected ${verdict}${cause === undefined ? '' : ` because of ${cause}`}, found ${printDiagnosis(diagnosis).trimEnd()}`
    results.push({
      probe: `connections[${at}] ${from || 'outside'} → ${to}`,
      ...(holds ? { outcome: 'passed' } : { outcome: 'failed', detail }),
    })
  }
  return results
}
