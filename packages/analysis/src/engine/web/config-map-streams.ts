// Lists the entries of the controllers' `tcp-services` and `udp-services` ConfigMaps, with the Services through which a
// client outside the cluster gets to them.

import { keyOf, type ObjectRef, printRef, refOf, type Service } from '@kubewire/kube-model'
import { installedControllers } from '../../cluster/controllers.ts'
import type { resolveCluster } from '../../cluster/resolve-cluster.ts'
import { podIndex } from '../../input/pod-index.ts'
import { isExposedService } from '../../input/service-entry-points.ts'

/** One entry of such a ConfigMap. */
export interface ConfigMapStream {
  readonly port: number
  readonly protocol: string
  readonly service: ObjectRef
  /** `NAMESPACE/NAME` of each exposed Service of a controller that has the port. */
  readonly frontServices: readonly string[]
}

export function listConfigMapStreams(cluster: ReturnType<typeof resolveCluster>): readonly ConfigMapStream[] {
  const { input } = cluster
  const streams = cluster.controllers().flatMap(({ translation }) => translation.value.stream)
  if (streams.length === 0) return []
  const controllers = new Set(installedControllers(input).map(({ workload }) => printRef(refOf(workload))))
  const selectsController = ({ metadata, spec }: Service): boolean =>
    podIndex(input.objects)
      .select(metadata?.namespace, { matchLabels: spec?.selector ?? { '': '' } })
      .some(({ ref }) => controllers.has(printRef(ref)))
  const fronts = [...input.snapshot.services].filter((one) => isExposedService(one) && selectsController(one))
  return streams.map(({ port, protocol, service }) => {
    const hasPort = ({ spec }: Service): boolean =>
      spec?.ports?.some((one) => one.port === port && (one.protocol ?? 'TCP') === protocol) ?? false
    return { port, protocol, service, frontServices: fronts.filter(hasPort).map(keyOf) }
  })
}
