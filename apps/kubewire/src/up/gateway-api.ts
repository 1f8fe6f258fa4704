// Prepares the demo's API server to accept Gateways and routes.

import { type GatewayClass, gatewayGroup } from '@kubewire/kube-model/gateway'
import { gatewayApiDefinitions, type MiniApiServer } from '@kubewire/mini-apiserver'
import { defaultGatewayController } from '@kubewire/nginx-gen/gateway'

/** Installs the Gateway API CRDs, and the GatewayClass that the Helm chart would install. */
export function installGatewayApi(server: MiniApiServer): void {
  const gatewayClass: GatewayClass = {
    apiVersion: `${gatewayGroup}/v1`,
    kind: 'GatewayClass',
    metadata: { name: 'kubewire' },
    spec: { controllerName: defaultGatewayController },
  }
  server.apply(...gatewayApiDefinitions(), gatewayClass)
}
