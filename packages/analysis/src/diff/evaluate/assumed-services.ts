// Builds placeholders for the backend Services that the manifests of a diff lack, so that requests to them can still be
// simulated. sides.ts adds the same placeholders to the old and the new input.

import { type Ingress, objectKey, type Service } from '@kubewire/kube-model'
import { routeServices } from '@kubewire/kube-model/gateway'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import type { Input } from '../../input/input.ts'

/**
 * The label of an assumed Service that a rule refers to by port name. Its port numbers are unknown and cannot be
 * compared.
 */
export const unknownPortsLabel = 'kubewire/unknown-ports'

/** The label of every assumed Service. */
export const assumedLabel = 'kubewire/assumed-service'

/** Returns a placeholder for each Service that an Ingress or route refers to and that neither input contains. */
export function assumedServices(inputs: readonly Input[]): readonly Service[] {
  const isInAnInput = ({ name, namespace }: ServiceReference): boolean =>
    inputs.some(({ snapshot }) => snapshot.services.get(name, namespace))
  const unresolved = inputs.flatMap(serviceReferences).filter((reference) => !isInAnInput(reference))
  const byService = Map.groupBy(unresolved, ({ namespace, name }) => objectKey(namespace, name))
  return [...byService].map(([key, references]) => placeholderService(key, references))
}

/** A backend of an Ingress or route. `port` is undefined if the backend gives no port number. */
interface ServiceReference {
  readonly namespace?: string | undefined
  readonly name: string
  readonly port?: number | undefined
  readonly protocol: string
}

function serviceReferences({ snapshot }: Input): readonly ServiceReference[] {
  const references: ServiceReference[] = []
  for (const { metadata, spec } of snapshot.ingresses)
    for (const { name = '', port } of backendServices(spec))
      references.push({ namespace: metadata?.namespace, name, port: port?.number, protocol: 'TCP' })
  for (const route of gatewayRoutesOf(snapshot))
    for (const service of routeServices(route))
      references.push({ ...service, protocol: route.kind === 'UDPRoute' ? 'UDP' : 'TCP' })
  return references
}

function backendServices(spec: Ingress['spec']) {
  const paths = (spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? [])
  return [spec?.defaultBackend, ...paths.map(({ backend }) => backend)].flatMap((backend) => backend?.service ?? [])
}

/** Returns a headless Service with every port number that the references give. `key` is `namespace/name`. */
function placeholderService(key: string, references: readonly ServiceReference[]): Service {
  const [namespace = '', name = ''] = key.split('/')
  const ports = new Map<string, { readonly port: number; readonly protocol: string }>()
  for (const { port, protocol } of references)
    if (port !== undefined) ports.set(`${port}/${protocol}`, { port, protocol })
  const hasUnknownPorts = references.some(({ port }) => port === undefined)
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      namespace,
      name,
      labels: { [assumedLabel]: 'true', ...(hasUnknownPorts && { [unknownPortsLabel]: 'true' }) },
    },
    spec: { clusterIP: 'None', ports: [...ports.values()] },
  }
}
