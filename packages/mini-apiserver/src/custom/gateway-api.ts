// Gateway API kinds for tests and demos. These are not the official CRDs: nothing is validated or defaulted.

import { clusterScopedKinds, type KubeObject } from '@kubewire/kube-model'
import { gatewayGroup, gatewayKinds } from '@kubewire/kube-model/gateway'

/**
 * Returns schemaless CustomResourceDefinitions for GatewayClass, Gateway, ListenerSet, routes, grants and policies.
 * Install them with `server.apply(...gatewayApiDefinitions())`.
 */
export function gatewayApiDefinitions(): readonly KubeObject[] {
  return Object.entries(gatewayKinds).map(([kind, camelCasePlural]) => ({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${camelCasePlural.toLowerCase()}.${gatewayGroup}`,
      // Kubernetes requires this annotation on a CRD whose group ends in `k8s.io`.
      annotations: { 'api-approved.kubernetes.io': 'unapproved, for tests' },
    },
    spec: {
      group: gatewayGroup,
      scope: clusterScopedKinds.has(kind) ? 'Cluster' : 'Namespaced',
      names: { kind, plural: camelCasePlural.toLowerCase() },
      versions: ['v1', 'v1beta1'].map((name) => ({
        name,
        served: true,
        storage: name === 'v1',
        subresources: { status: {} },
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      })),
    },
  }))
}
