// Where the simulators answer from what the files lack. `.not` never passes there.

import type { ExplainOptions, Input } from '@kubewire/analysis'
import { isDeniedByGateway, plainListener, requestUncertainty, startClusterDns } from '@kubewire/analysis/internal'
import { explainQuery, type QueryExplanation, queryOf, typeNumber } from '@kubewire/dns-core'
import { type ObjectRef, printRef, type Service } from '@kubewire/kube-model'
import type { SimulatedRequest, Trace } from '@kubewire/nginx-gen'
import { decideRequest } from '@kubewire/nginx-gen/internal'
import type { IngressUnderTest } from '@kubewire/nginx-gen/testing'

/** Another controller or routing API, input that is not rendered, or a 503 for Pods that are not in the files. */
export function servingDoubt(
  input: Input,
  { isComplete, ingress }: Pick<ExplainOptions, 'isComplete' | 'ingress'>,
  front: IngressUnderTest,
  request: SimulatedRequest,
  trace: Trace,
  isServed: boolean,
): string | undefined {
  const { kind, targets } = decideRequest(front.model, request, trace)
  const service = targets[0]?.backend.service
  return (
    front.doubt?.(request, trace, isServed) ??
    (ingress?.ingressClass === undefined ? requestUncertainty(input, request, isServed) : undefined) ??
    (kind === 'no-endpoints' && service && !isComplete ? absentPods(input, service) : undefined)
  )
}

/** A query that is forwarded, that depends on a status, or that is for a headless Service whose Pods are not in the files. */
export async function answerDoubt(
  input: Input,
  corefile: string,
  isComplete: boolean,
  question: string,
  { isMet, namesObject }: { readonly isMet?: boolean; readonly namesObject?: boolean } = {},
): Promise<string | undefined> {
  const [name = '', type = 'A'] = question.trim().split(/\s+/)
  const [, service = '', namespace = ''] = /([^.]+)\.([^.]+)\.svc\./.exec(name) ?? []
  if (service !== '') {
    const isHeadless = input.snapshot.services.get(service, namespace)?.spec?.clusterIP === 'None'
    return isHeadless && !isComplete && !isMet
      ? absentPods(input, { kind: 'Service', namespace, name: service })
      : undefined
  }
  const { outcome, steps = [] } = await traceQuery(input, corefile, name, type)
  // The addresses of Services and Pods come from the cluster's own zone.
  if (outcome === 'forwarded') return namesObject ? undefined : 'the query is forwarded to a server outside the cluster'
  return steps.some(isDeniedByGateway) && lacksStatus(input)
    ? 'k8s_gateway takes addresses from the status of objects, which the files lack'
    : undefined
}

/** Whether an object that gets its address from the cluster has no status. */
function lacksStatus({ objects }: Input): boolean {
  return objects.some((object) => {
    const { kind, spec, status } = object as Service
    return status === undefined && (kind === 'Ingress' || kind === 'Gateway' || spec?.type === 'LoadBalancer')
  })
}

function absentPods({ problems }: Input, service: ObjectRef): string | undefined {
  return problems.some(({ code, object }) => code === 'CLI_NO_PODS' && printRef(object) === printRef(service))
    ? `the Pods of ${printRef(service)} are not in the files; pass isComplete if there are none`
    : undefined
}

async function traceQuery({ snapshot }: Input, text: string, name: string, type: string): Promise<QueryExplanation> {
  const { server } = startClusterDns(snapshot, { text, fileName: 'Corefile' })
  try {
    return await explainQuery(plainListener(server), queryOf(name.replace(/\.?$/, '.'), typeNumber(type) ?? 1))
  } finally {
    server.close()
  }
}
