// Runs the end-to-end assertions of a scenario file (a YAML test file of `kubewire test`). Requests are simulated, as
// in `kubewire explain`. The file can have three lists of assertions:
// - `connections` expects a verdict (such as `reaches` or `fails`), the object that causes it, or a backend Service.
// - `requireLogin` expects that a request without credentials is rejected.
// - `isolated` expects that no network path exists.

import { printDiagnosis, type Question } from '@kubewire/analysis'
import {
  buildScenarioCluster,
  type CheckResult,
  checkConnection,
  checkIsolation,
  checkLogin,
  optionsOfScenarioFlags,
  printUnknownName,
  resolveConnectionScenario,
  type ScenarioCluster,
  toInput,
  UnknownNameError,
} from '@kubewire/analysis/internal'
import type { ProbeResult } from '@kubewire/kube-model/cases'
import { controllerOptionsIn, type Environment } from '@kubewire/manifests/internal'
import { inScenarioTerms } from './scenario-advice.ts'
import type { ConnectionsCase } from './schemas/connections.ts'

/**
 * Returns one result per assertion. `manifests` already includes the objects under the file's `cluster` key.
 *
 * @param environment - the scenario's entry in kubewire.yaml, which supplies the ingress controller's options
 * @throws ArgumentError when a connection is malformed
 */
export async function runConnections(
  scenario: ConnectionsCase,
  manifests: ScenarioCluster | undefined,
  environment: Environment | undefined,
): Promise<readonly ProbeResult[]> {
  const { flags = [], configMap, connections = [], requireLogin = [], isolated = [] } = scenario
  const cluster = resolveConnectionScenario(
    manifests ?? buildScenarioCluster(toInput(scenario.cluster ?? []), { ...scenario, cluster: [] }),
    { ...(environment && controllerOptionsIn(environment)), ...optionsOfScenarioFlags(flags) },
    configMap,
  )
  const results: ProbeResult[] = []
  const check = async (
    name: string,
    request: Question,
    expected: string,
    run: () => CheckResult | Promise<CheckResult>,
  ): Promise<void> => {
    const probe = `${name} ${request.from || 'outside'} → ${request.to}`
    try {
      results.push(resultOf(probe, expected, await run()))
    } catch (error) {
      if (!(error instanceof UnknownNameError)) throw error
      results.push({ probe, outcome: 'failed', detail: printUnknownName(error.message, cluster.input) })
    }
  }
  for (const [index, connection] of connections.entries()) {
    const { verdict, cause, backend } = connection.expect
    const request = { ...requestOf(connection), credentials: connection.credentials }
    const expected = [verdict, backend, cause && `because of ${cause}`].filter(Boolean).join(' ')
    await check(`connections[${index}]`, request, expected, () => checkConnection(cluster, request, connection.expect))
  }
  for (const [index, request] of requireLogin.map(requestOf).entries())
    await check(`requireLogin[${index}]`, request, 'a login', () => checkLogin(cluster, request))
  for (const [index, request] of isolated.map(requestOf).entries())
    await check(`isolated[${index}]`, request, 'no way', () => checkIsolation(cluster, request))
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

function resultOf(probe: string, expected: string, { holds, diagnosis, finding }: CheckResult): ProbeResult {
  if (holds) return { probe, outcome: 'passed' }
  const snippetHop = diagnosis.hops.find(({ directive }) => directive !== undefined)
  if (snippetHop && diagnosis.verdict === 'unknown') return { probe, outcome: 'skipped', detail: snippetHop.what }
  const actual = (finding === undefined ? '' : `${finding}; the rest of the path is `) + printDiagnosis(diagnosis)
  return { probe, outcome: 'failed', detail: `expected ${expected}, found ${inScenarioTerms(actual.trimEnd())}` }
}
