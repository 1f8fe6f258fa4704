// Updates the metrics that describe the whole cluster, such as certificates and quarantined Ingresses (those excluded
// because `nginx -t` fails with them), and removes the series of deleted objects. `update` runs before each scrape
// and on a timer, so that this work is not repeated for every change.
//
// The data comes from the `Pipeline`, which generates nginx's configuration from the cluster's objects.

import { type KubeObject, objectKey } from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'
import type { Pipeline } from '@kubewire/nginx-gen/internal'
import type { ControllerMetrics, IngressLabels } from '../metrics/metrics.ts'
import type { RequestMetrics } from '../metrics/request-metrics.ts'
import { createIsSeriesServed, listFakeCertificates, listServedCertificates } from './model-metrics.ts'
import { buildOrphanSeries } from './orphan-ingresses.ts'
import { isRejectedSetting } from './problem-classes.ts'

export interface ClusterMetrics {
  /**
   * Makes the next `update` recompute the metrics that come from the model, which is nginx-gen's description of all
   * served hosts and backends.
   */
  invalidate(): void
  update(model: Model): void
}

export function createClusterMetrics(
  metrics: ControllerMetrics,
  pipeline: Pipeline,
  requestMetrics: RequestMetrics | undefined,
): ClusterMetrics {
  // The hosts that an Ingress or a Gateway API route defines. They limit the `host` label of the request metrics.
  // COMPAT: nginx's catch-all server `_` does not count as a defined host.
  const hosts = {
    has: (host: string): boolean => {
      if (host === '_') return false
      return (
        pipeline.outputs.ingressByHost.get(host) !== undefined || pipeline.gateway.hostnames.get(host) !== undefined
      )
    },
  }
  requestMetrics?.setKnownHosts(hosts)
  let isStale = false
  // Tests whether the labels of a request series still describe something that is served.
  let isServed: Parameters<RequestMetrics['removeObsoleteSeries']>[0] = () => true
  return {
    invalidate() {
      isStale = true
    },
    update(model) {
      const { quarantine, outputs } = pipeline
      if (isStale) {
        metrics.setCertificates(listServedCertificates(model), listFakeCertificates(model))
        // An orphan is an Ingress with a path that lacks its Service or endpoints. `lastGood` holds the last version of
        // each Ingress that nginx accepted.
        metrics.setOrphanIngresses(() => buildOrphanSeries(model, quarantine.lastGood.ingresses.values()))
        if (requestMetrics !== undefined) isServed = createIsSeriesServed(model)
      }
      isStale = false
      // Remove the request series and the admission webhook's counters of what is no longer served.
      requestMetrics?.removeObsoleteSeries(isServed)
      metrics.pruneAdmissionCounters((key) => quarantine.lastGood.ingresses.has(key))
      const quarantined = quarantine.list('ingress')
      metrics.setQuarantinedIngresses(quarantined.map(({ ingress }) => ingressLabelsOf(ingress)))
      const problems = outputs.problems.values()
      const quarantinedKeys = new Set(quarantined.map(({ key }) => key))
      metrics.setRejectedIngresses(
        problems
          .filter(({ object, severity }) => object.kind === 'Ingress' && severity === 'error')
          .filter(({ object }) => !quarantinedKeys.has(objectKey(object.namespace, object.name)))
          .map(({ object }) => ({ namespace: object.namespace ?? '', ingress: object.name })),
      )
      // A key of the controller's ConfigMap is rejected if its value is invalid, or if `nginx -t` fails with it.
      const invalidKeys = problems
        .filter(isRejectedSetting)
        // The path of such a problem is `data["KEY"]`. Extract the key.
        .map(({ path }) => path.slice('data["'.length, -'"]'.length))
      metrics.setRejectedSettings([...quarantine.list('setting').map(({ key }) => key), ...invalidKeys])
    },
  }
}

function ingressLabelsOf({ metadata }: KubeObject): IngressLabels {
  return { namespace: metadata?.namespace ?? '', ingress: metadata?.name ?? '' }
}
