// Compares the backend that a test names with the Services to which a request is sent. Names are written as in `toServe`.

import { type ClusterSnapshot, keyOf, objectKey, type Service } from '@kubewire/kube-model'
import type { RoutedBackend } from '../engine/hop.ts'
import { createLookup } from '../input/lookup.ts'

const servicesNamed = createLookup(({ metadata }: Service) => [metadata?.name ?? ''])

export function printBackend({ service: { namespace, name }, port }: RoutedBackend): string {
  return `svc/${namespace}/${name}${port === undefined ? '' : `:${port}`}`
}

/**
 * Reports whether one of `routed` has the name `svc/[NAMESPACE/]NAME[:PORT]`, where the port is a number or a name. If
 * the name is malformed or ambiguous, returns a clause that says so.
 */
export function matchBackend(
  { services }: ClusterSnapshot,
  routed: readonly RoutedBackend[],
  text: string,
): boolean | string {
  const [, namespace, name, port] =
    /^(?:backend |(?:svc|service)\/)(?:([^\s:/]+)\/)?([^\s:/]+)(?::([\w-]+))?$/.exec(text) ?? []
  if (name === undefined) return 'that this is not of the form svc/NAMESPACE/NAME[:PORT]'
  const keys = new Set([
    ...routed.map(({ service }) => objectKey(service.namespace, service.name)),
    ...servicesNamed(services, [name]).map(keyOf),
  ])
  const namesakes = [...keys].filter((key) => key.endsWith(`/${name}`))
  if (namespace === undefined && namesakes.length > 1) return `that this may be ${namesakes.sort().join(' or ')}`
  return routed.some(({ service, port: routedPort }) => {
    if (service.name !== name || (namespace !== undefined && service.namespace !== namespace)) return false
    const servicePorts = services.get(name, service.namespace)?.spec?.ports ?? []
    const aliases = servicePorts.flatMap((one) => (one.port === routedPort ? (one.name ?? []) : []))
    return port === undefined || String(routedPort) === port || aliases.includes(port)
  })
}
