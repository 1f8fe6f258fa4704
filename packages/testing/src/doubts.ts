// Detects simulation results that are inconclusive because the manifests lack something that a live cluster has, such
// as Pods or a status. Each function returns a message that says why, or `undefined` if the result is
// certain. `loadCluster` hands these functions to `toServe` and `toAnswer`, which throw the message instead of passing
// or failing on a guess.

import type { ExplainOptions, Input } from '@kubewire/analysis'
import {
  createClusterDns,
  findRequestUncertainty,
  isK8sGatewayNxdomain,
  plainDnsListener,
} from '@kubewire/analysis/internal'
import { explainQuery, type QueryExplanation, queryOf, typeNumber } from '@kubewire/dns-core'
import { type ObjectRef, printRef, type Service } from '@kubewire/kube-model'
import type { SimulatedRequest, Trace } from '@kubewire/nginx-gen'
import { decideRequest } from '@kubewire/nginx-gen/internal'
import type { IngressUnderTest } from '@kubewire/nginx-gen/testing'

/**
 * Returns why the simulated response to an HTTP request is inconclusive. The possible reasons are:
 *
 * - Another controller or routing API may serve the host.
 * - Part of the input, such as a Helm chart, was not rendered.
 * - The response is a 503 because the backend's Pods are not in the files.
 *
 * `controller` is the simulated ingress controller, `trace` records how it handled the request, and `isServed` says
 * whether one of its rules matches the request. `isComplete` declares that the files are the whole cluster.
 */
export function httpResultUncertainty(
  input: Input,
  { isComplete, ingress }: Pick<ExplainOptions, 'isComplete' | 'ingress'>,
  controller: IngressUnderTest,
  request: SimulatedRequest,
  trace: Trace,
  isServed: boolean,
): string | undefined {
  const { kind, ruleBackends } = decideRequest(controller.model, request, trace)
  const service = ruleBackends[0]?.backend.service
  // `doubt` gives a reason if a rule that belongs to another controller may serve the host.
  const controllerUncertainty = controller.doubt?.(request, trace, isServed)
  if (controllerUncertainty !== undefined) return controllerUncertainty
  // `findRequestUncertainty` looks for other products' routing objects and for unrendered input. A test that names an
  // ingress class is about that controller only, so it skips this check.
  const routingUncertainty =
    ingress?.ingressClass === undefined ? findRequestUncertainty(input, request, isServed) : undefined
  if (routingUncertainty !== undefined) return routingUncertainty
  if (isComplete || kind !== 'no-endpoints') return undefined
  return service && missingPodsUncertainty(input, service)
}

/**
 * Returns why the simulated reply to a DNS query is inconclusive. The query may be forwarded out of the cluster, depend
 * on a missing status, or name a headless Service whose Pods are not in the files.
 *
 * `queryText` has the form `NAME [TYPE]`. `isComplete` declares that the files are the whole cluster. `isMet` says
 * whether the reply was the expected one, and `namesObject` whether the test expects an object such as `svc/shop/api`.
 */
export async function dnsResultUncertainty(
  input: Input,
  corefile: string,
  isComplete: boolean,
  queryText: string,
  { isMet, namesObject }: { readonly isMet?: boolean; readonly namesObject?: boolean } = {},
): Promise<string | undefined> {
  const [name = '', type = 'A'] = queryText.trim().split(/\s+/)
  // The name of a Service contains `SERVICE.NAMESPACE.svc.`. For any other name, both parts are empty.
  const [, service = '', namespace = ''] = /([^.]+)\.([^.]+)\.svc\./.exec(name) ?? []
  // Among the names of Services, only those of headless ones depend on Pods, which the files may lack.
  if (service !== '') {
    const isHeadless = input.snapshot.services.get(service, namespace)?.spec?.clusterIP === 'None'
    if (!isHeadless) return undefined
    // Missing Pods cast doubt only on an unexpected reply. A reply that the test expected is accepted.
    return isComplete || isMet
      ? undefined
      : missingPodsUncertainty(input, { kind: 'Service', namespace, name: service })
  }
  const { outcome, steps = [] } = await traceQuery(input, corefile, name, type)
  // The reply to a forwarded query is unknown. A test that expects a Service or Pod still has a certain result: it
  // fails, because their addresses come from the cluster's own zone.
  if (outcome === 'forwarded') return namesObject ? undefined : 'the query is forwarded to a server outside the cluster'
  // The CoreDNS plugin k8s_gateway reads addresses from the status of objects. If it answered NXDOMAIN
  // (`isK8sGatewayNxdomain`), the cause may be only that the manifests have no status.
  return steps.some(isK8sGatewayNxdomain) && lacksStatus(input)
    ? 'k8s_gateway takes addresses from the status of objects, which the files lack'
    : undefined
}

/**
 * Reports whether an Ingress, Gateway or LoadBalancer Service lacks the status in which a cluster would publish its
 * address.
 */
function lacksStatus({ objects }: Input): boolean {
  return objects.some((object) => {
    const { kind, spec, status } = object as Service
    const getsAddress = kind === 'Ingress' || kind === 'Gateway' || spec?.type === 'LoadBalancer'
    return getsAddress && status === undefined
  })
}

/** Returns a message if loading the files found no running Pod for the Service's selector (warning `CLI_NO_PODS`). */
function missingPodsUncertainty({ problems }: Input, service: ObjectRef): string | undefined {
  return problems.some(({ code, object }) => code === 'CLI_NO_PODS' && printRef(object) === printRef(service))
    ? `the Pods of ${printRef(service)} are not in the files; pass isComplete if there are none`
    : undefined
}

/**
 * Runs one query through a temporary in-process DNS server with this Corefile, and returns the steps of its
 * plugins.
 */
async function traceQuery(
  { snapshot }: Input,
  corefile: string,
  name: string,
  type: string,
): Promise<QueryExplanation> {
  const { server } = createClusterDns(snapshot, { text: corefile, fileName: 'Corefile' })
  try {
    // The name gets a final dot, and an unknown type counts as A (1).
    return await explainQuery(plainDnsListener(server), queryOf(name.replace(/\.?$/, '.'), typeNumber(type) ?? 1))
  } finally {
    server.close()
  }
}
