// Lists the entries of the controllers' `tcp-services` and `udp-services` ConfigMaps, with the Services through which a
// client outside the cluster gets to them.

import {
  asPortNumber,
  type ClusterSnapshot,
  keyOf,
  type ObjectRef,
  printRef,
  refOf,
  type Service,
} from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'
import { installedControllers } from '../../cluster/controllers.ts'
import type { resolveCluster } from '../../cluster/resolve-cluster.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { podIndex } from '../../input/pod-index.ts'
import { isExposedService } from '../../input/service-entry-points.ts'
import { findPortByNumber } from '../service/service-addresses.ts'

/** One entry of such a ConfigMap. */
export interface ConfigMapStream {
  readonly port: number
  readonly protocol: string
  readonly service: ObjectRef
  /**
   * `NAMESPACE/NAME` of each exposed Service of a controller that has the port. If none has it, all of them, unless a
   * client may connect to the controller's node instead.
   */
  readonly frontServices: readonly string[]
}

/** Parses a value of the form `NAMESPACE/SERVICE:PORT`. */
export function parseStreamEntry(
  text: string,
): { readonly service: ObjectRef; readonly port: number | string } | undefined {
  const [, namespace, name = '', port = ''] = /^([^/]+)\/([^:]+):([^:]+)/.exec(text) ?? []
  return namespace === undefined
    ? undefined
    : { service: { kind: 'Service', namespace, name }, port: Number(port) || port }
}

export function listConfigMapStreams(cluster: ReturnType<typeof resolveCluster>): readonly ConfigMapStream[] {
  const { input } = cluster
  const streams = cluster
    .controllers()
    .flatMap(({ translation: { value: model } }) => [...model.stream, ...listBrokenEntries(input.snapshot, model)])
  if (streams.length === 0) return []
  const controllers = new Set(installedControllers(input).map(({ workload }) => printRef(refOf(workload))))
  const isController = ({ ref }: KnownPod): boolean => controllers.has(printRef(ref))
  const pods = podIndex(input.objects)
  const selectsController = ({ metadata, spec }: Service): boolean =>
    pods.select(metadata?.namespace, { matchLabels: spec?.selector ?? { '': '' } }).some(isController)
  const fronts = [...input.snapshot.services].filter((one) => isExposedService(one) && selectsController(one))
  const usesNodePorts = pods.all
    .filter(isController)
    .some(
      (pod) =>
        pod.spec.hostNetwork || pod.spec.containers?.some(({ ports }) => ports?.some((one) => 'hostPort' in one)),
    )
  return streams.map(({ port, protocol, service }) => {
    const withPort = fronts.filter((front) => findPortByNumber(front, port, protocol))
    return {
      port,
      protocol,
      service,
      frontServices: (withPort.length > 0 || usesNodePorts ? withPort : fronts).map(keyOf),
    }
  })
}

/** Returns the entries that the controller omits because their Service, or its port, is missing. */
function listBrokenEntries(
  { configMaps, services }: ClusterSnapshot,
  { options, stream }: Model,
): readonly Omit<ConfigMapStream, 'frontServices'>[] {
  return Object.entries({ TCP: options.tcpServices, UDP: options.udpServices }).flatMap(([protocol, key = '']) => {
    const [namespace, name = ''] = key.split('/')
    return Object.entries(configMaps.get(name, namespace)?.data ?? {}).flatMap(([portText, text]) => {
      const [port, backend] = [asPortNumber(portText), parseStreamEntry(text)]
      if (port === undefined || backend === undefined) return []
      const isServed = stream.some((one) => one.port === port && one.protocol === protocol)
      const hasPort = services
        .get(backend.service.name, backend.service.namespace)
        ?.spec?.ports?.some(
          (one) => [one.port, one.name].includes(backend.port) && (one.protocol ?? 'TCP') === protocol,
        )
      return isServed || hasPort ? [] : { port, protocol, service: backend.service }
    })
  })
}
