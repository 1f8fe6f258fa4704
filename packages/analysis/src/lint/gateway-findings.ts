// Helpers for the Gateway API lint rules. They turn the error conditions that a controller would write to an object's
// status into findings.

import type { ClusterSnapshot } from '@kubewire/kube-model'
import type { ObjectFault } from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { gatewayFaults, gatewayProblem } from '@kubewire/nginx-gen/gateway'
import { resolveOtherGateways, specMandatedErrors } from '../input/spec-gateways.ts'
import { exampleService } from './example-objects.ts'
import type { LintFinding } from './lint-rule.ts'
import { nginxModelOf } from './translation-of.ts'

/**
 * Returns a finding for each Gateway API error that `isWanted` accepts, for the Gateways of ingress-ts (Kubewire's
 * ingress and Gateway controller) and of other controllers.
 */
export function gatewayFindings(
  snapshot: ClusterSnapshot,
  isWanted: (error: ObjectFault) => boolean,
): readonly LintFinding[] {
  const ownErrors = gatewayFaults(nginxModelOf(snapshot))
  return [...ownErrors, ...otherGatewayErrors(snapshot)].filter(isWanted).map((error) => {
    const { object, path, message, fallback } = gatewayProblem(error)
    const ifIncomplete = messageIfIncomplete(snapshot, error)
    return {
      object,
      path,
      // `fallback` says what ingress-ts does about the error, so it does not apply to other controllers.
      message: ownErrors.includes(error) ? `${message}; ${fallback}` : message,
      ...(ifIncomplete === undefined ? {} : { ifIncomplete }),
    }
  })
}

/**
 * Returns the errors that the specification defines for the Gateways of other controllers, and for routes whose Gateway
 * is not in the input.
 */
const otherGatewayErrors = memoizeByIdentity((snapshot: ClusterSnapshot) =>
  specMandatedErrors(resolveOtherGateways(snapshot, nginxModelOf(snapshot).gateway?.resolution)),
)

/** Returns the message for files that may not describe the whole cluster, if other objects could resolve the error. */
function messageIfIncomplete(snapshot: ClusterSnapshot, error: ObjectFault): string | undefined {
  if (dependsOnLabels(snapshot, error)) return `unless its Namespace is labelled elsewhere, ${error.message}`
  if (mayHaveGrantElsewhere(snapshot, error)) return `unless it is defined elsewhere, ${error.message}`
  return error.isMissing ? rewordAsNotInFiles(error.message) : undefined
}

/**
 * Reports whether a missing ReferenceGrant may be defined elsewhere. A grant is kept with the object that it exposes,
 * so files that lack that object (`ungranted`, a Service or Secret) probably lack its grant too.
 */
function mayHaveGrantElsewhere({ services, secrets }: ClusterSnapshot, { ungranted }: ObjectFault): boolean {
  if (ungranted === undefined) return false
  const collection = ungranted.kind === 'Service' ? services : secrets
  return collection.get(ungranted.name, ungranted.namespace) === undefined
}

/** Reports whether the error depends on the labels of a Namespace that the input does not have labels for. */
function dependsOnLabels({ namespaces }: ClusterSnapshot, error: ObjectFault): boolean {
  return error.dependsOnLabels === true && namespaces.get(error.object.namespace ?? '')?.metadata?.labels === undefined
}

/** Rewords a "does not exist" message for files that may not describe the whole cluster. */
export function rewordAsNotInFiles(message: string): string {
  return message.replace('does not exist', 'is not in the files; it must be defined elsewhere')
}

/** Reports whether an error prevents a route from attaching to one of its parents. */
export function isAttachmentError({ path = '' }: ObjectFault): boolean {
  return path.startsWith('spec.parentRefs')
}

/** Returns the YAML of a Service, a Gateway and an HTTPRoute for shop.example.org, for a rule's `example`. */
export function exampleRoute({
  listener = 'protocol: HTTP, port: 80',
  namespace = 'shop',
  port = 80,
  filter,
}: {
  readonly listener?: string
  readonly namespace?: string
  readonly port?: number
  readonly filter?: string
} = {}): string {
  return `${exampleService('tea')}apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge, namespace: ${namespace}}
spec: {gatewayClassName: kubewire, listeners: [{name: web, ${listener}}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: front, namespace: shop}
spec:
  parentRefs: [{name: edge, namespace: ${namespace}}]
  hostnames: [shop.example.org]
  rules: [{backendRefs: [{name: tea, port: ${port}}]${filter === undefined ? '' : `, filters: [${filter}]`}}]
`
}
