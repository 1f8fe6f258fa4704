// Replaces the placeholders of a scenario, such as `{{service/shop/tea}}`, with addresses.

import { type ClusterSnapshot, joinHostPort, type KubeObject, snapshotOf } from '@kubewire/kube-model'
import { UnknownNameError } from '../errors.ts'
import { parseConnectionEnd } from '../layers/connection-end.ts'

/** A scenario whose placeholders are replaced. */
export interface FilledScenario<T> {
  readonly scenario: T
  /** The error of each assertion whose placeholder names no object, by its path, such as `steps[0].flows[1]`. */
  readonly unknownNames: ReadonlyMap<string, string>
}

/**
 * Returns the scenario with these objects as its `cluster`, and with the placeholders in its other keys replaced.
 *
 * @throws ArgumentError if an address placeholder outside an assertion names an object that does not exist
 */
export function withScenarioObjects<T extends object>(written: T, cluster: readonly KubeObject[]): FilledScenario<T> {
  const snapshot = snapshotOf(cluster)
  const unknownNames = new Map<string, string>()
  const addressOf = (reference: string, path: string): string => {
    try {
      return parseConnectionEnd(reference, snapshot).ip.text
    } catch (error) {
      const [assertion] = /^(?:steps\[\d+\]\.)?(?:queries|flows|requests)\[\d+\]/.exec(path) ?? []
      if (!(error instanceof UnknownNameError) || assertion === undefined) throw error
      unknownNames.set(assertion, error.message)
      // The assertion keeps its place, so that the others keep their numbers. Its result is discarded.
      return '192.0.2.1'
    }
  }
  const fill = (value: unknown, path: string): unknown => {
    if (typeof value === 'string')
      return value.replace(addressPlaceholder, (_, reference) => addressOf(reference, path))
    if (Array.isArray(value))
      return value.flatMap(
        (item, index): readonly unknown[] => expandEndpoints(item, snapshot) ?? [fill(item, `${path}[${index}]`)],
      )
    if (typeof value !== 'object' || value === null) return value
    return Object.fromEntries(
      Object.entries(value).map(([key, inner]) => [key, fill(inner, path ? `${path}.${key}` : key)]),
    )
  }
  return { scenario: { ...(fill({ ...written, cluster: [] }, '') as T), cluster }, unknownNames }
}

/** Matches `{{endpoints/NAMESPACE/SERVICE}}`, optionally with `:PORT` (a name or number) after the Service. */
const endpointsPlaceholder = /^\{\{endpoints\/([^/}]+)\/([^/:}]+)(?::([^}]+))?\}\}$/
const addressPlaceholder = /\{\{((?:service|pod|node)\/[^}]+)\}\}/g

/** Expands a list element that is an `{{endpoints/…}}` placeholder to an `ADDRESS:PORT` per ready endpoint and port. */
function expandEndpoints(item: unknown, snapshot: ClusterSnapshot): readonly string[] | undefined {
  const [, namespace, name = '', port] = (typeof item === 'string' ? endpointsPlaceholder.exec(item) : null) ?? []
  return namespace === undefined ? undefined : readyEndpointAddresses(snapshot, namespace, name, port)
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
