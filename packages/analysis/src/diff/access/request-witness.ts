// Builds the example (`Witness`) with which `kubewire diff` demonstrates a change in HTTP access: the request, its
// client, and the changed objects that may be the cause. `inputs` are the old and the new manifests, and an "answer" is
// the result of the request with one of them.

import { type ObjectRef, refOf } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { resolveCluster } from '../../cluster/resolve-cluster.ts'
import { printClient, printCredentials } from '../../engine/clients/client.ts'
import { listIngressPathRules } from '../../engine/ingress/ingress-rules.ts'
import type { Input } from '../../input/input.ts'
import type { RequestFinding } from '../classify/compare-host.ts'
import { addressToExplain, buildWitness, printRequest, withUnevaluatedGuards } from '../classify/witness.ts'
import type { AccessAnswer } from '../evaluate/answer.ts'
import type { Witness } from '../report/effect.ts'
import { sampleHostnameOf } from '../samples/ingress-samples.ts'
import { differingObjects } from '../samples/workloads.ts'

const ingressesByHostname = memoizeByIdentity(({ snapshot }: Input) =>
  Map.groupBy(listIngressPathRules([...snapshot.ingresses]), ({ host }) => sampleHostnameOf(host)),
)

/**
 * Builds the example request (`Witness`) of an entry. It includes a `kubewire explain` command only if that command
 * would give the same result.
 */
export function buildRequestWitness(
  inputs: readonly [Input, Input],
  { hostname, request, client, oldAnswer, newAnswer, finding, paths, isAlsoServedElsewhere }: RequestFinding,
): Witness {
  const printed = printRequest(request)
  const fromAddress = addressToExplain(client, paths)
  // `explain` treats a password as valid for every realm, so it cannot reproduce a rejected password.
  const hasWrongPassword = client.credentials.some(
    ({ kind }) => kind === 'basic authentication' && [oldAnswer.deniedBy, newAnswer.deniedBy].includes(kind),
  )
  const credentials = printCredentials(client.credentials).flatMap((value) => ['--credentials', value])
  const isDirect = fromAddress !== undefined && request.proxyAddress === undefined
  // `isAlsoServedElsewhere` means that another Ingress class or Gateway serves the same URL at a different address.
  const canExplain =
    isDirect && !isAlsoServedElsewhere && !hasWrongPassword && !reliesOnDiffAssumptions(inputs[1], newAnswer)
  const explainArgs = canExplain ? [...printed.explainArgs, '--from', fromAddress, ...credentials] : undefined
  const description = { client: printClient(client), request: printed.request, explainArgs }
  // The cause may be another Ingress for the same host, or a changed Secret or workload in the rule's namespace.
  const fallbackObjects = (): readonly ObjectRef[] => {
    const rules = inputs.flatMap((input) => ingressesByHostname(input).get(hostname) ?? [])
    const namespaces = new Set(
      [...(oldAnswer.objects ?? []), ...(newAnswer.objects ?? [])].map(({ namespace }) => namespace),
    )
    const changedInSameNamespaces = [...differingObjects(inputs).values()].filter(({ metadata }) =>
      namespaces.has(metadata?.namespace),
    )
    return [
      ...rules.map(({ ingress }) => refOf(ingress, 'Ingress')),
      ...changedInSameNamespaces.map((one) => refOf(one)),
    ]
  }
  const witness = buildWitness(inputs, description, oldAnswer, newAnswer, fallbackObjects)
  // For an exposure, the finding's texts may also name the Pods that the request reaches.
  if (finding.section !== 'exposed') return witness
  const { before, after } = finding
  return { ...witness, before, after: after === before ? after : withUnevaluatedGuards({ ...newAnswer, text: after }) }
}

/**
 * Reports whether the answer relies on an assumption that `diff` makes and `explain` does not: a Service that is
 * missing from the files, or a controller that allows snippets.
 */
function reliesOnDiffAssumptions(input: Input, { backends = [], objects = [] }: AccessAnswer): boolean {
  const { snapshot } = input
  const lacksService = backends.some(({ service }) => {
    // `service` is `namespace/name`, followed by a space and the external name for an ExternalName Service.
    const [namespace, name = ''] = service.split(/[/ ]/)
    return snapshot.services.get(name, namespace) === undefined
  })
  const hasSnippet = objects.some(({ kind, name, namespace }) => {
    const ingress = kind === 'Ingress' ? snapshot.ingresses.get(name, namespace) : undefined
    return Object.keys(ingress?.metadata?.annotations ?? {}).some((key) => key.endsWith('-snippet'))
  })
  return (
    lacksService ||
    (hasSnippet &&
      resolveCluster(input)
        .controllers()
        .some(({ doubtfulIngresses }) => doubtfulIngresses.length > 0))
  )
}
