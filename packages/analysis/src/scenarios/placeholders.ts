// Replaces the placeholders of a scenario, such as `{{service/shop/tea}}`, with addresses.

import { type ClusterSnapshot, joinHostPort, type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { parseConnectionEnd } from '../layers/connection-end.ts'

/**
 * Returns the scenario with these objects as its `cluster`, and with the placeholders in its other keys replaced.
 *
 * @throws ArgumentError if an address placeholder names an object that does not exist
 */
export function withScenarioObjects<T extends object>(scenario: T, cluster: readonly KubeObject[]): T {
  return { ...(fillPlaceholders({ ...scenario, cluster: [] }, snapshotOf(cluster)) as T), cluster }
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
