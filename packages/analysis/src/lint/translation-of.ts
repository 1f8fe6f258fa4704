// The ingress model of a snapshot, made once for all rules; Ingresses without a class are taken too.

import type { ClusterSnapshot } from '@kubewire/kube-model'
import type { Model, RequestOutcome, SimulatedRequest, Translation } from '@kubewire/nginx-gen'
import { offlineGatewayOptions } from '@kubewire/nginx-gen/gateway'
import { askIngresses } from '@kubewire/nginx-gen/internal'
import { translateInput } from '../input/ingress-input.ts'
import { oncePer } from '../input/knows.ts'

const translations = new WeakMap<ClusterSnapshot, Translation>()

/** The snapshots whose Ingresses belong to other controllers, so that only the specification applies to them. */
export const ofOtherControllers: WeakSet<ClusterSnapshot> = new WeakSet()

/** Gives the rules the translation of a particular controller. */
export function setTranslation(snapshot: ClusterSnapshot, translation: Translation): void {
  translations.set(snapshot, translation)
}

/** The translation that was set, else that of a controller with the usual flags. */
export function translationOf(snapshot: ClusterSnapshot): Translation {
  const known = translations.get(snapshot)
  if (known !== undefined) return known
  const translation = translateInput(snapshot, {
    ingressClass: 'nginx',
    controllerClass: 'k8s.io/ingress-nginx',
    watchWithoutClass: true,
    gateway: offlineGatewayOptions,
  })
  translations.set(snapshot, translation)
  return translation
}

/** What becomes of a request, supposed that every Service has an endpoint: missing ones are another rule's matter. */
export function outcomeOf(snapshot: ClusterSnapshot, request: SimulatedRequest): RequestOutcome {
  const { value: model } = translationOf(snapshot)
  return askIngresses(withEndpoints(model), request).trace.outcome
}

/** The model with an endpoint for every backend. */
export const withEndpoints: (model: Model) => Model = oncePer((model: Model): Model => {
  const endpoints = [{ address: '192.0.2.1', port: 80 }]
  return { ...model, backends: model.backends.map((backend) => ({ ...backend, endpoints })) }
})
