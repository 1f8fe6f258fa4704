// Finds the hosts of routes whose behaviour may differ between the old and the new side of a diff, so that
// access/requests.ts skips the others.

import { deepEqual, type KubeObject, keyOf, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { anyHostname, coveringHostnames } from '@kubewire/kube-model/gateway'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { installedControllers } from '../../cluster/controllers.ts'
import { servicesExposingNginx } from '../../engine/clients/client-address.ts'
import { routeManifest } from '../../input/gateway-input.ts'
import { unservedObjects } from '../evaluate/served-objects.ts'
import type { DiffSide } from '../evaluate/sides.ts'
import type { RuleSample } from './sample-requests.ts'
import { differingObjects, objectsByName, workloadIndexOf, workloadPortsOf } from './workloads.ts'

/**
 * Returns the hostnames of the samples that must be compared. A host is left out only if nothing differs but the
 * routes of other hosts, and workloads that stay behind the same Service ports.
 */
export function changedRouteHostnames(
  [before, after]: readonly [DiffSide, DiffSide],
  samplesBySide: readonly (readonly RuleSample[])[],
): readonly string[] {
  const hostnames = [...new Set(samplesBySide.flat().map(({ hostname }) => hostname))]
  if (hostnames.length === 0) return []
  // Of objects with the same kind and name, as in two API groups, `differingObjects` sees only the last.
  if ([before, after].some(({ input }) => objectsByName(input).size < input.objects.length)) return hostnames
  const objects = [...differingObjects([before.input, after.input]).values()].filter((one) => !podTemplateOf(one))
  if (!objects.every(isRequestRoute) || !deepEqual(sharedState(before), sharedState(after))) return hostnames
  const ofChangedRoutes = new Set(
    [before, after].flatMap(({ input }) =>
      objects
        .flatMap((object) => routeManifest(input.snapshot, refOf(withDefaultNamespace(object))) ?? [])
        .flatMap(({ spec }) => (spec?.hostnames?.length ? spec.hostnames : [anyHostname])),
    ),
  )
  // One route can affect the hosts of others through a limit, or through the listeners of an assumed Gateway.
  const [oldSamples, newSamples] = samplesBySide.map((samples) => Map.groupBy(samples, ({ hostname }) => hostname))
  return hostnames.filter(
    (hostname) =>
      coveringHostnames(hostname).some((name) => ofChangedRoutes.has(name)) ||
      !deepEqual(oldSamples?.get(hostname), newSamples?.get(hostname)),
  )
}

const isRequestRoute = ({ apiVersion, kind }: KubeObject): boolean =>
  apiVersion?.startsWith('gateway.networking.k8s.io/') === true && (kind === 'HTTPRoute' || kind === 'GRPCRoute')

/** Returns what a workload or route can change for any host. */
function sharedState(side: DiffSide): unknown {
  const { input, model, gatewayModels } = side
  return [
    installedControllers(input),
    [model, ...gatewayModels.values()].map((one) => servicesExposingNginx(input, one).map(keyOf)),
    [...unservedObjects(side)],
    [...workloadIndexOf(input).servicePortsByKey].map(([key, port]) => [key, workloadPortsOf(port)]),
    [model, ...gatewayModels.values()].map(({ backends }) =>
      backends.flatMap(({ service, endpoints }) => (service && endpoints.length === 0 ? printRef(service) : [])),
    ),
  ]
}
