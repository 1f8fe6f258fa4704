// Lint rule `client-address-lost`: reports source ranges that cannot work, because the Service in front of the ingress
// controller replaces the client's address with a node's or its load balancer's.

import { protectionsOf } from '@kubewire/nginx-gen/gateway'
import { printSnatWarning, servicesExposingNginx, usesPeerAddress } from '../../engine/clients/client-address.ts'
import { findAddressLoss } from '../../input/address-loss.ts'
import { finding, type LintRule } from '../lint-rule.ts'
import { nginxModelOf } from '../translation-of.ts'

export const clientAddressLost: LintRule = {
  id: 'client-address-lost',
  severity: 'note',
  summary: "source ranges apply behind a Service that replaces the client's address",
  docs: 'An allow list that contains the addresses of the nodes, or of a load balancer that proxies connections, then admits every client. Any other list admits none. Use the PROXY protocol or, for the nodes, set `externalTrafficPolicy: Local`.',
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
    const findings = servicesExposingNginx({ snapshot, objects }, model).flatMap((service) => {
      const loss = usesPeerAddress(model) ? findAddressLoss(service, 'TCP') : undefined
      if (loss === undefined) return []
      const ofBalancer = `source ranges may see the load balancer's address in place of the client's; ${loss.fix}`
      return finding(service, loss.field, loss.balancer ? ofBalancer : printSnatWarning(service))
    })
    if (findings.length === 0) return []
    // `features` are the parsed annotation values that apply to one nginx location.
    const ingressFeatures = model.servers.flatMap(({ locations }) => locations.map(({ features }) => features))
    // Source ranges may come from the ConfigMap, from an Ingress, or from a Gateway or route. `model.plain` holds what
    // an Ingress without annotations inherits from the ConfigMap.
    const hasRanges = [model.plain, ...ingressFeatures, ...Object.values(model.gateway?.features ?? {})]
      // The path is left empty, because only the allowed and denied source ranges are needed.
      .map((features) => protectionsOf(model, features, ''))
      .some(({ allowed, denied }) => allowed.length + denied.length > 0)
    return hasRanges ? findings : []
  },
}
