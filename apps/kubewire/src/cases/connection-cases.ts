// Scenarios of `connections`: the questions of `kubewire explain`, each with the verdict that it must have.

import { explain, type Input, printDiagnosis } from '@kubewire/analysis'
import { explainAnyWay } from '@kubewire/analysis/internal'
import { printRef } from '@kubewire/kube-model'
import type { ProbeResult } from '@kubewire/kube-model/cases'
import { controllerOptionsIn, type Environment } from '@kubewire/manifests/internal'
import type { ConnectionsCase } from './schemas/connections.ts'

/** @throws ArgumentError when a connection is malformed, or its client is not among the objects */
export async function runConnections(
  { cluster: own = [], complete, connections = [], isolated = [] }: ConnectionsCase,
  manifests: Input | undefined,
  environment: Environment | undefined,
): Promise<readonly ProbeResult[]> {
  const options = {
    isComplete: complete ?? environment?.complete ?? false,
    ...(environment && { ingress: controllerOptionsIn(environment) }),
  }
  const source = manifests !== undefined && own.length === 0 ? manifests : [...(manifests?.objects ?? []), ...own]
  const results: ProbeResult[] = []
  for (const [at, one] of connections.entries()) {
    const { from = '', to, method = 'GET', headers = {} } = one
    const { verdict, cause } = one.expect
    const question = { from, to, method, headers: Object.entries(headers).map((header) => header.join(': ')) }
    const diagnosis = await explain(source, question, options)
    const object = diagnosis.cause?.object
    const holds =
      diagnosis.verdict === verdict && (cause === undefined || (object !== undefined && printRef(object) === cause))
    const detail = `expected ${verdict}${cause === undefined ? '' : ` because of ${cause}`}, found ${printDiagnosis(diagnosis).trimEnd()}`
    results.push({
      probe: `connections[${at}] ${from || 'outside'} → ${to}`,
      ...(holds ? { outcome: 'passed' } : { outcome: 'failed', detail }),
    })
  }
  for (const [at, { from = '', to }] of isolated.entries()) {
    const diagnosis = explainAnyWay(source, { from, to }, options)
    const detail = `expected no way, found ${printDiagnosis(diagnosis).trimEnd()}`
    results.push({
      probe: `isolated[${at}] ${from || 'outside'} → ${to}`,
      ...(diagnosis.verdict === 'fails' ? { outcome: 'passed' } : { outcome: 'failed', detail }),
    })
  }
  return results
}
