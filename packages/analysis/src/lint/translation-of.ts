// Lets lint rules see what the ingress controller would make of a set of Kubernetes objects (a snapshot), and simulate
// requests against the result. That result is a `Translation`, whose `value` is a `Model` of the nginx servers and
// backends. It is computed once for each snapshot and shared by all rules.

import type { ClusterSnapshot } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Model, RequestOutcome, SimulatedRequest, Translation } from '@kubewire/nginx-gen'
import { offlineGatewayOptions } from '@kubewire/nginx-gen/gateway'
import { simulateIngressesOnly } from '@kubewire/nginx-gen/internal'
import { translateInput } from '../input/ingress-input.ts'

const translations = new WeakMap<ClusterSnapshot, Translation>()

/**
 * The snapshots whose Ingresses belong to other controllers. lint.ts adds them, and rules check this set before they
 * assume behaviour of ingress-nginx that the Ingress specification does not guarantee.
 */
export const otherControllerSnapshots: WeakSet<ClusterSnapshot> = new WeakSet()

/**
 * Sets the translation that `translationOf` returns for this snapshot object. `lint` calls this before it runs the
 * rules, which receive no controller options, so that they see the controller as it is installed.
 */
export function setTranslation(snapshot: ClusterSnapshot, translation: Translation): void {
  translations.set(snapshot, translation)
}

/**
 * Returns the translation that was set for the snapshot. Otherwise it translates the snapshot as a default
 * ingress-nginx would, including Ingresses without a class.
 */
export function translationOf(snapshot: ClusterSnapshot): Translation {
  const cached = translations.get(snapshot)
  if (cached !== undefined) return cached
  const translation = translateInput(snapshot, {
    ingressClass: 'nginx',
    controllerClass: 'k8s.io/ingress-nginx',
    watchWithoutClass: true,
    gateway: offlineGatewayOptions,
  })
  translations.set(snapshot, translation)
  return translation
}

/** Returns the model of the nginx servers and backends that the controller would build from the snapshot. */
export function nginxModelOf(snapshot: ClusterSnapshot): Model {
  return translationOf(snapshot).value
}

/** Simulates a request as if every Service had an endpoint. Missing endpoints are reported by other rules. */
export function simulateRequestOutcome(snapshot: ClusterSnapshot, request: SimulatedRequest): RequestOutcome {
  const model = nginxModelOf(snapshot)
  return simulateIngressesOnly(withDummyEndpoints(model), request).trace.outcome
}

/** Returns a copy of the model in which every backend has one dummy endpoint. The copy is cached. */
export const withDummyEndpoints: (model: Model) => Model = memoizeByIdentity((model: Model): Model => {
  const endpoints = [{ address: '192.0.2.1', port: 80 }]
  return { ...model, backends: model.backends.map((backend) => ({ ...backend, endpoints })) }
})
