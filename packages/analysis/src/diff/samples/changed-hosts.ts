// Finds the Ingress hosts whose behaviour may differ between the old and the new side of a diff, so that
// access/requests.ts sends sample requests only to those.

import { deepEqual, type Ingress, printRef, refOf } from '@kubewire/kube-model'
import { anyHostname } from '@kubewire/kube-model/gateway'
import type { Model, Server } from '@kubewire/nginx-gen'
import { backendsByName, settings } from '@kubewire/nginx-gen/internal'
import { servicesExposingNginx } from '../../engine/clients/client-address.ts'
import { listIngressPathRules } from '../../engine/ingress/ingress-rules.ts'
import { replacesClientAddress } from '../../input/access.ts'
import type { Input } from '../../input/input.ts'
import { sampleHostnameOf } from './ingress-samples.ts'
import { workloadIndexOf, workloadPortsOf } from './workloads.ts'

/** One side of a diff: its input, and the nginx configuration (model) of each simulated controller. */
export interface ControllerModels {
  readonly input: Input
  readonly models: readonly Model[]
}

/**
 * Returns the hostnames whose servers, backends or Ingresses differ. If something differs that can affect any host,
 * such as a controller flag, returns only `*`, which stands for all hosts.
 */
export function changedHostnames(before: ControllerModels, after: ControllerModels): ReadonlySet<string> {
  const globalStates = ({ input, models }: ControllerModels): unknown =>
    models.map((model) => globalState(input, model))
  if (!deepEqual(globalStates(before), globalStates(after))) return new Set([anyHostname])
  const [oldStates, newStates] = [stateByHostname(before), stateByHostname(after)]
  return new Set(
    [...oldStates.keys(), ...newStates.keys()].filter((name) => !deepEqual(oldStates.get(name), newStates.get(name))),
  )
}

/**
 * Reports whether a server is the catch-all or has a regex or trailing-wildcard alias, so that it may receive a request
 * for any host.
 */
export function mayMatchAnyHost({ host, aliases }: Server): boolean {
  return host === '_' || aliases.some((alias) => alias.startsWith('~') || alias.endsWith('*'))
}

// The keys of the controller's ConfigMap that may affect which requests are admitted.
const accessConfigMapKeys = Object.entries(settings).flatMap(([key, { access }]) =>
  access === 'harmless' ? [] : [key],
)

/**
 * Returns what can affect access to any host: the flags, the values of `accessConfigMapKeys`, the number of the
 * controller's Services that hide client addresses (SNAT), and the aliases of the servers that may receive a request
 * for any host.
 */
function globalState(input: Input, model: Model): unknown {
  // Omit the options `configMap` and `gateway`, because the objects that they refer to are compared by content instead.
  // Omit `keyMatches`, because it is a function.
  const { keyMatches: _keyMatches, gateway: _gateway, configMap: _configMap, ...flags } = model.options
  const values = Object.entries(model.settings).filter(([key]) => accessConfigMapKeys.includes(key))
  const snatServices = servicesExposingNginx(input, model).filter(replacesClientAddress)
  return [flags, values, snatServices.length, model.servers.filter(mayMatchAnyHost).map(({ aliases }) => aliases)]
}

/** Returns, for each hostname, everything that can affect its requests, in a form that is used only for comparison. */
function stateByHostname({ input, models }: ControllerModels): ReadonlyMap<string, readonly unknown[]> {
  const states = new Map<string, unknown[]>()
  // `sampleHostnameOf` turns an nginx server name into the hostname to request. A regex becomes a matching example.
  const add = (name: string, state: unknown): void => {
    const hostStates = states.get(sampleHostnameOf(name))
    if (hostStates === undefined) states.set(sampleHostnameOf(name), [state])
    else hostStates.push(state)
  }
  // A Service port's `destinationName` has the form `Service shop/tea`.
  const portsByService = Map.groupBy(
    workloadIndexOf(input).servicePortsByKey.values(),
    ({ destinationName }) => destinationName,
  )
  const serviceState = (name: string | undefined, namespace: string | undefined): unknown => {
    const { ports, externalName } = input.snapshot.services.get(name ?? '', namespace)?.spec ?? {}
    return [ports, externalName, portsByService.get(`Service ${namespace}/${name}`)?.map(workloadPortsOf)]
  }
  for (const model of models) {
    const backends = backendsByName(model)
    for (const server of model.servers) {
      // The state of each location's backend, and of that backend's canaries (`alternatives`).
      const backendStates = server.locations
        .flatMap(({ route }) => [route.backend, ...(backends.get(route.backend)?.alternatives ?? [])])
        .map((name) => backends.get(name))
        .map((backend) => [
          backend?.name,
          backend?.canary,
          serviceState(backend?.service?.name, backend?.service?.namespace),
        ])
      for (const name of [server.host, ...server.aliases])
        add(name, [server, backendStates, server.host in model.tls.hosts])
    }
    for (const redirect of model.wwwRedirects) add(redirect.from, redirect)
  }
  // Add the Ingresses as written, because the models omit rejected ones and those of other classes.
  const byName = (a: Ingress, b: Ingress): number => (printRef(refOf(a)) < printRef(refOf(b)) ? -1 : 1)
  for (const { host, ingress, backend } of listIngressPathRules([...input.snapshot.ingresses].sort(byName))) {
    const { metadata, spec } = ingress
    add(host, [metadata?.annotations, spec, serviceState(backend?.service?.name, metadata?.namespace)])
  }
  return states
}
