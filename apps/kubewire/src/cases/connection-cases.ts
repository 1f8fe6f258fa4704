// Runs the end-to-end assertions of a scenario file (a YAML test file of `kubewire test`). Requests are simulated, as
// in `kubewire explain`. The file can have three lists of assertions:
// - `connections` expects a verdict (such as `reaches` or `fails`), the object that causes it, or a backend Service.
// - `requireLogin` expects that a request without credentials is rejected.
// - `isolated` expects that no network path exists.

import { type Diagnosis, explain, type Input, printDiagnosis, type Question } from '@kubewire/analysis'
import { explainAnyPath, explainAuth, routedServices } from '@kubewire/analysis/internal'
import { printRef } from '@kubewire/kube-model'
import type { ProbeResult } from '@kubewire/kube-model/cases'
import { controllerOptionsIn, type Environment } from '@kubewire/manifests/internal'
import type { ConnectionsCase } from './schemas/connections.ts'

/**
 * Returns one result per assertion. `manifests` already includes the objects under the file's `cluster` key.
 * `complete` declares that these are the whole cluster, so an object that is not among them does not exist.
 *
 * @param environment - the scenario's entry in kubewire.yaml, which supplies the ingress controller's options and the
 *   default of `complete`
 * @throws ArgumentError when a connection is malformed, or its client is not among the objects
 */
export async function runConnections(
  { cluster: inlineObjects = [], complete, connections = [], requireLogin = [], isolated = [] }: ConnectionsCase,
  manifests: Input | undefined,
  environment: Environment | undefined,
): Promise<readonly ProbeResult[]> {
  const options = {
    isComplete: complete ?? environment?.complete ?? false,
    ...(environment && { ingress: controllerOptionsIn(environment) }),
  }
  const source = manifests ?? inlineObjects
  const results: ProbeResult[] = []
  for (const [index, connection] of connections.entries()) {
    const { verdict, cause, backend } = connection.expect
    const request = { ...requestOf(connection), credentials: connection.credentials }
    const diagnosis = await explain(source, request, options)
    const actualCause = diagnosis.cause?.object && printRef(diagnosis.cause.object)
    const hasPassed =
      (verdict === undefined || diagnosis.verdict === verdict) &&
      (cause === undefined || actualCause === cause) &&
      (backend === undefined || routedServices(diagnosis).includes(backend))
    const expected = [verdict, backend, cause && `because of ${cause}`].filter(Boolean).join(' ')
    results.push(
      resultOf(`connections[${index}]`, request, { hasPassed, diagnosis, expected, actual: printDiagnosis(diagnosis) }),
    )
  }
  for (const [index, request] of requireLogin.map(requestOf).entries()) {
    const { authentication, diagnosis } = explainAuth(source, request, options)
    // The verdict is about the whole path. Without the prefix, "expected a login, found" followed by an `unknown`
    // verdict would hide that the login is known to be absent.
    const actualPrefix =
      authentication === 'absent' && diagnosis.verdict === 'unknown' ? 'none; the rest of the path is ' : ''
    const actual = actualPrefix + printDiagnosis(diagnosis)
    const hasPassed = authentication === 'required'
    results.push(resultOf(`requireLogin[${index}]`, request, { hasPassed, diagnosis, expected: 'a login', actual }))
  }
  for (const [index, request] of isolated.map(requestOf).entries()) {
    const diagnosis = explainAnyPath(source, request, options)
    const actual = printDiagnosis(diagnosis)
    const hasPassed = diagnosis.verdict === 'fails'
    results.push(resultOf(`isolated[${index}]`, request, { hasPassed, diagnosis, expected: 'no way', actual }))
  }
  return results
}

/** Converts an assertion into the request to simulate. An empty `from` is a client outside the cluster. */
function requestOf({
  from = '',
  to,
  method = 'GET',
  headers = {},
}: NonNullable<ConnectionsCase['requireLogin']>[number]): Question {
  return { from, to, method, headers: Object.entries(headers).map((header) => header.join(': ')) }
}

/** Whether an assertion passed, and the two parts of its failure message. */
interface AssertionOutcome {
  readonly hasPassed: boolean
  readonly diagnosis: Diagnosis
  readonly expected: string
  readonly actual: string
}

function resultOf(
  name: string,
  { from, to }: Question,
  { hasPassed, diagnosis, expected, actual }: AssertionOutcome,
): ProbeResult {
  const probe = `${name} ${from || 'outside'} → ${to}`
  if (hasPassed) return { probe, outcome: 'passed' }
  const snippetHop = diagnosis.hops.find(({ directive }) => directive !== undefined)
  if (snippetHop && diagnosis.verdict === 'unknown') return { probe, outcome: 'skipped', detail: snippetHop.what }
  return { probe, outcome: 'failed', detail: `expected ${expected}, found ${actual.trimEnd()}` }
}
