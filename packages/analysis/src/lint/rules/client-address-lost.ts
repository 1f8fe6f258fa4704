// Lint rule `client-address-lost`: reports source ranges that cannot work, because the Service in front of the ingress
// controller replaces the client's address with a node's.

import { protectionsOf } from '@kubewire/nginx-gen/gateway'
import { printSnatWarning, servicesExposingNginx, servicesWithSnat } from '../../engine/clients/client-address.ts'
import { finding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf } from '../translation-of.ts'

export const clientAddressLost: LintRule = {
  id: 'client-address-lost',
  severity: 'note',
  summary: "source ranges apply behind a Service that replaces the client's address",
  docs: 'An allow list then admits everybody if it has the nodes, and otherwise nobody. Set `externalTrafficPolicy: Local`, or use the PROXY protocol.',
  example: `apiVersion: v1
kind: Pod
metadata: {name: nginx, labels: {app: ingress-nginx}}
spec: {containers: [{name: nginx, image: nginx}]}
---
apiVersion: v1
kind: Service
metadata: {name: nginx}
spec: {type: LoadBalancer, selector: {app: ingress-nginx}, ports: [{port: 80}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: ingress-nginx-controller}
data: {whitelist-source-range: 10.0.0.0/8}
`,
  check: (snapshot, objects = []) => {
    const model = nginxModelOf(snapshot)
    const snatServices = servicesWithSnat(servicesExposingNginx({ snapshot, objects }, model), model)
    if (snatServices.length === 0) return []
    // `features` are the parsed annotation values that apply to one nginx location.
    const ingressFeatures = model.servers.flatMap(({ locations }) => locations.map(({ features }) => features))
    // Source ranges may come from the ConfigMap, from an Ingress, or from a Gateway or route. `model.plain` holds what
    // an Ingress without annotations inherits from the ConfigMap.
    const hasRanges = [model.plain, ...ingressFeatures, ...Object.values(model.gateway?.features ?? {})]
      // The path is left empty, because only the allowed and denied source ranges are needed.
      .map((features) => protectionsOf(model, features, ''))
      .some(({ allowed, denied }) => allowed.length + denied.length > 0)
    return hasRanges ? snatServices.map((one) => finding(one, 'spec.externalTrafficPolicy', printSnatWarning(one))) : []
  },
}
