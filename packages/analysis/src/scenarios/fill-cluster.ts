// Builds the simulated cluster for a scenario, which is a test file of `kubewire test`. The user's manifests are
// combined with the objects under the scenario's `cluster` key, which replace those of the same kind, namespace and
// name. `manifestObjects` infers what a live cluster would add, given the ingress controller's `flags`. Placeholders
// in the scenario, such as `{{service/shop/tea}}`, become IP addresses in that cluster.

import { type ClusterSnapshot, joinHostPort, type KubeObject, printRef, refOf, snapshotOf } from '@kubewire/kube-model'
import type { CaseFile } from '@kubewire/kube-model/cases'
import { manifestObjects } from '@kubewire/kube-model/infer'
import { controllerOptionsOfArgs } from '@kubewire/nginx-gen'
import { inferControllerOptions } from '@kubewire/nginx-gen/internal'
import { parseConnectionEnd } from '../layers/connection-end.ts'

/**
 * Returns the scenario's data with the complete `cluster`, and with the placeholders in its other keys replaced.
 *
 * @throws ArgumentError if an address placeholder names an object that does not exist
 */
export function buildScenarioCluster(data: CaseFile['data'], manifests: readonly KubeObject[]): CaseFile['data'] {
  const scenarioObjects = (data['cluster'] ?? []) as readonly KubeObject[]
  const replaced = new Set(scenarioObjects.map((object) => printRef(refOf(object))))
  const combined = [...manifests.filter((object) => !replaced.has(printRef(refOf(object)))), ...scenarioObjects]
  const flags = controllerOptionsOfArgs((data['flags'] ?? []) as readonly string[])
  // Without manifests, the scenario's objects are used as they are, and nothing is inferred.
  const cluster =
    manifests.length === 0
      ? scenarioObjects
      : manifestObjects(combined, inferControllerOptions(combined, flags).options)
  const snapshot = snapshotOf(cluster)
  const { cluster: _, ...rest } = data
  return { ...(fillPlaceholders(rest, snapshot) as CaseFile['data']), cluster }
}

/** Matches `{{endpoints/NAMESPACE/SERVICE}}`, optionally with `:PORT` (a name or number) after the Service. */
const endpointsPlaceholder = /^\{\{endpoints\/([^/}]+)\/([^/:}]+)(?::([^}]+))?\}\}$/
const addressPlaceholder = /\{\{((?:service|pod|node)\/[^}]+)\}\}/g

function fillPlaceholders(value: unknown, snapshot: ClusterSnapshot): unknown {
  if (typeof value === 'string')
    return value.replace(addressPlaceholder, (_, reference: string) => parseConnectionEnd(reference, snapshot).ip.text)
  if (Array.isArray(value)) return value.flatMap((item) => fillElement(item, snapshot))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, fillPlaceholders(inner, snapshot)]))
}

// Expands one list element. An `{{endpoints/…}}` placeholder becomes an `ADDRESS:PORT` per ready endpoint and port.
function fillElement(item: unknown, snapshot: ClusterSnapshot): readonly unknown[] {
  const [, namespace, name = '', port] = (typeof item === 'string' ? endpointsPlaceholder.exec(item) : null) ?? []
  return namespace === undefined
    ? [fillPlaceholders(item, snapshot)]
    : readyEndpointAddresses(snapshot, namespace, name, port)
}

function readyEndpointAddresses(
  snapshot: ClusterSnapshot,
  namespace: string,
  service: string,
  wantedPort?: string,
): string[] {
  return [...snapshot.endpointSlices]
    .filter(
      ({ metadata }) =>
        metadata?.namespace === namespace && metadata.labels?.['kubernetes.io/service-name'] === service,
    )
    .flatMap(({ endpoints = [], ports = [] }) =>
      ports
        .filter((port) => wantedPort === undefined || port.name === wantedPort || String(port.port) === wantedPort)
        .flatMap((port) =>
          endpoints
            .filter(({ conditions }) => conditions?.ready !== false)
            .flatMap(({ addresses = [] }) => addresses.map((address) => joinHostPort(address, port.port ?? 0))),
        ),
    )
}
