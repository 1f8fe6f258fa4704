// Resolves Service references to the workloads and ports behind them, so that `diff` can detect that a rule now reaches
// different Pods.

import { type ClusterSnapshot, keyOf, type ObjectRef } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Input } from '../../input/input.ts'
import { declaredPorts } from '../../input/pod-ports.ts'
import { workloadIndexOf, workloadPortsOf } from '../samples/workloads.ts'
import type { ReachedBackend } from './answer.ts'

/**
 * Resolves the Service and port that an Ingress or route rule refers to. `portRef` is the number or name of a Service
 * port or, as in ingress-nginx, its targetPort. The last argument may add the Services that a side borrows.
 */
export function resolveReachedBackend(
  input: Input,
  { name, namespace = 'default' }: Omit<ObjectRef, 'kind'>,
  portRef: string | number | undefined,
  protocol = 'TCP',
  { services }: Pick<ClusterSnapshot, 'services'> = input.snapshot,
): ReachedBackend {
  const key = keyOf({ metadata: { name, namespace } })
  const { ports = [] } = input.snapshot.services.get(name, namespace)?.spec ?? {}
  const externalName = services.get(name, namespace)?.spec?.externalName
  const portText = String(portRef)
  const servicePort =
    ports.find((one) => String(one.port) === portText || one.name === portText) ??
    ports.find((one) => String(one.targetPort) === portText)
  // `servicePortsByKey` has each Service port with its endpoints, under a key such as `Service shop/web TCP 80`.
  const indexedPort = workloadIndexOf(input).servicePortsByKey.get(`Service ${key} ${protocol} ${servicePort?.port}`)
  const portNumber = servicePort?.port ?? Number(portRef)
  // A port cannot be reported as absent if the Service is not in the input, lists no ports, or is an ExternalName.
  const hasKnownPorts = ports.length > 0 && externalName === undefined
  return {
    service: externalName === undefined ? key : `${key} (${externalName})`,
    port: Number.isInteger(portNumber) ? String(portNumber) : undefined,
    isPortMissing: hasKnownPorts && portRef !== undefined && servicePort === undefined,
    endpoints: indexedPort === undefined ? [] : workloadPortsOf(indexedPort),
  }
}

/**
 * Returns the ports of each workload: those that its containers declare, and those that Services target. The result is
 * cached for each input.
 */
export const portsOfWorkloads: (input: Input) => ReadonlyMap<string, ReadonlySet<number>> = memoizeByIdentity(
  (input: Input) => {
    const { podsByWorkload, servicePortsByKey } = workloadIndexOf(input)
    const ports = new Map(
      [...podsByWorkload].map(([name, pod]) => [name, new Set(declaredPorts(pod).map(({ port }) => port))]),
    )
    for (const { workload, port } of [...servicePortsByKey.values()].flatMap(workloadPortsOf))
      ports.set(workload, (ports.get(workload) ?? new Set<number>()).add(port))
    return ports
  },
)

/** Formats a backend, for example as `shop/web:80`. */
export function printBackend({ service, port }: ReachedBackend): string {
  return port === undefined ? service : `${service}:${port}`
}
