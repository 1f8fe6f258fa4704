// The annotations, settings and API groups that leave a denial decided. docs/reference/known-keys.md prints these
// tables. Anything else on a client's path needs an entry in `reviewed`.

import type { KubeObject } from '@kubewire/kube-model'
import { vendorAnnotations } from './vendor-annotations.ts'

/** Lists of names by their common prefix. `NAME*` stands for any suffix, and `NAME=VALUE` for that value alone. */
export type KeyTable = { readonly [prefix: string]: string }

/** The annotations of a Service or Ingress that neither publish it nor make a private load balancer public. */
const harmlessAnnotations: KeyTable = {
  'service.beta.kubernetes.io/aws-load-balancer-': `access-log-emit-interval access-log-enabled access-log-s3-bucket-name
    access-log-s3-bucket-prefix additional-resource-tags alpn-policy attributes backend-protocol connection-draining-enabled
    connection-draining-timeout connection-idle-timeout cross-zone-load-balancing-enabled extra-security-groups
    healthcheck-healthy-threshold healthcheck-interval healthcheck-path healthcheck-port healthcheck-protocol
    healthcheck-success-codes healthcheck-timeout healthcheck-unhealthy-threshold ip-address-type=ipv4
    manage-backend-security-group-rules name nlb-target-type private-ipv4-addresses proxy-protocol security-groups ssl-cert
    ssl-negotiation-policy ssl-ports subnets target-group-attributes target-node-labels`,
  'alb.ingress.kubernetes.io/': `actions.* auth-idp-cognito auth-idp-oidc auth-on-unauthenticated-request auth-scope
    auth-session-cookie auth-session-timeout auth-type backend-protocol backend-protocol-version certificate-arn conditions.*
    group.order healthcheck-interval-seconds healthcheck-path healthcheck-port healthcheck-protocol healthcheck-timeout-seconds
    healthy-threshold-count inbound-cidrs ip-address-type=ipv4 listen-ports load-balancer-attributes load-balancer-name
    manage-backend-security-group-rules security-groups ssl-policy ssl-redirect subnets success-codes tags
    target-group-attributes target-type unhealthy-threshold-count waf-acl-id wafv2-acl-arn`,
  'service.beta.kubernetes.io/azure-load-balancer-': `health-probe-interval health-probe-num-of-probe health-probe-protocol
    health-probe-request-path internal-subnet ipv4 tcp-idle-timeout`,
  'appgw.ingress.kubernetes.io/': `appgw-ssl-certificate backend-hostname backend-path-prefix backend-protocol
    connection-draining connection-draining-timeout cookie-based-affinity health-probe-path request-timeout ssl-redirect`,
  'cloud.google.com/': 'app-protocols backend-config neg={"ingress":true} neg-status',
  'networking.gke.io/': 'internal-load-balancer-allow-global-access internal-load-balancer-subnet',
  'ingress.gcp.kubernetes.io/': 'pre-shared-cert',
  'kubernetes.io/ingress.': 'allow-http regional-static-ip-name',
  'load-balancer.hetzner.cloud/': 'location name network-zone type use-private-ip uses-proxyprotocol',
  'service.beta.kubernetes.io/': 'load-balancer-source-ranges',
  'app.kubernetes.io/': '*',
  'service.kubernetes.io/': 'topology-aware-hints topology-mode',
  'service.alpha.kubernetes.io/': 'tolerate-unready-endpoints',
  'tailscale.com/': 'hostname proxy-class proxy-group tags',
  'traefik.ingress.kubernetes.io/service.': 'nativelb passhostheader serversscheme serverstransport sticky.cookie*',
  'nginx.ingress.kubernetes.io/': '*',
}

/** The annotations that choose a Service's load balancer or its address. They add no other way to the Service. */
export const balancerAnnotations: KeyTable = {
  'service.beta.kubernetes.io/aws-load-balancer-': 'type',
  'oci.oraclecloud.com/': 'load-balancer-type',
  'metallb.io/': 'address-pool allow-shared-ip ip-allocated-from-pool loadBalancerIPs',
  'metallb.universe.tf/': 'address-pool allow-shared-ip ip-allocated-from-pool loadBalancerIPs',
  'lbipam.cilium.io/': 'ips sharing-cross-namespace sharing-key',
  'io.cilium/': 'lb-ipam-ips lb-ipam-sharing-key',
  'kube-vip.io/': 'loadbalancerIPs',
}

/** The fields of IngressClassParams that cannot make a private load balancer public. */
export const harmlessParameters: KeyTable = {
  '': 'certificateArn certificateARNs inboundCIDRs loadBalancerAttributes namespaceSelector sslPolicy subnets tags targetType',
}

/** The API groups whose objects send no client to a Service that they name. */
export const inertGroups: KeyTable = {
  '': `argoproj.io bitnami.com cert-manager.io constraints.gatekeeper.sh external-secrets.io grafana.integreatly.org k8up.io
    karpenter.sh keda.sh kyverno.io longhorn.io monitoring.coreos.com monitoring.googleapis.com monitoring.grafana.com
    onepassword.com opentelemetry.io operator.victoriametrics.com policies.kyverno.io secrets-store.csi.x-k8s.io
    secrets.hashicorp.com velero.io volsync.backube helm.toolkit.fluxcd.io image.toolkit.fluxcd.io
    kustomize.toolkit.fluxcd.io notification.toolkit.fluxcd.io source.toolkit.fluxcd.io`,
}

/** The annotations and ConfigMap keys that ingress-nginx knows, and that may undo a denial. */
export const undoingSettings: KeyTable = {
  '': `auth-cache-key auth-method auth-proxy-set-headers custom-http-errors global-auth-cache-key global-auth-method
    http-snippet main-snippet stream-snippet`,
}

export const knownKeyTables: { readonly [name: string]: KeyTable } = {
  harmlessAnnotations,
  balancerAnnotations,
  harmlessParameters,
  inertGroups,
  undoingSettings,
}

/** Reports whether a table has a key, with this value if it names one. */
export function isListed(table: KeyTable, key: string, value = ''): boolean {
  const pair = `${key}=${value.replaceAll(/\s/g, '')}`
  const matches = (entry: string): boolean =>
    entry.endsWith('*') ? key.startsWith(entry.slice(0, -1)) : entry === key || entry === pair
  return Object.entries(table).some(
    ([prefix, names]) => key.startsWith(prefix) && names.split(/\s+/).some((name) => matches(prefix + name)),
  )
}

/** Returns the keys of the annotations that a controller may act on, except the harmless ones. */
export function unlistedAnnotations(annotations: NonNullable<KubeObject['metadata']>['annotations'] = {}): string[] {
  return vendorAnnotations({ metadata: { annotations } }).filter(
    (key) => !isListed(harmlessAnnotations, key, String(annotations[key])),
  )
}
