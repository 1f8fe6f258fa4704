// Networking objects and annotations of other products, which no model here covers.

import type { KubeObject } from '@kubewire/kube-model'
import { isReadKind } from './api-versions.ts'

const groups =
  /traefik|istio\.io|cilium\.io|projectcalico|antrea|projectcontour|route\.openshift|linkerd|konghq|envoyproxy|metallb|k8s\.aws|networking\.gke|cloud\.google\.com|networking\.(?:x-)?k8s\.io|externaldns|nginx\.org|getambassador|solo\.io|kgateway|apisix|haproxy|k8s\.ovn|cni\.cncf|knative|kuma\.io|consul\.|tailscale|ngrok|cloudflare/
const kinds = /Route|Ingress|Gateway|NetworkPolicy|Middleware|LoadBalancer|HTTPProxy|VirtualServ/

/** Whether an object affects traffic in a way that is not modelled. */
export function isVendorNetworking(object: KubeObject): boolean {
  const [group = ''] = (object.apiVersion ?? '').split('/')
  return !isReadKind(object) && group.includes('.') && (groups.test(group) || kinds.test(object.kind ?? ''))
}

const bookkeeping =
  /^(?:kubectl\.kubernetes\.io|kubernetes\.io\/(?:ingress\.class|tls-acme|description|change-cause)|lint\.kubewire|.*\b(?:helm\.sh|argoproj\.io|fluxcd\.io|cert-manager\.io|gethomepage\.dev|hajimari\.io|prometheus\.io|config\.kubernetes\.io|k14s\.io|cattle\.io)\/|external-dns\.|gatus\.|forecastle\.)/

/** The keys of the annotations that a controller may act on. */
export function vendorAnnotations({ metadata }: KubeObject): readonly string[] {
  return Object.keys(metadata?.annotations ?? {}).filter((key) => key.includes('/') && !bookkeeping.test(key))
}

/** Whether an annotation's name suggests that it restricts who may connect. */
export function isProtection(key: string): boolean {
  return /auth|white-?list|allow-?list|deny-?list|source-range|middleware|inbound-cidrs|security-group|waf|plugins|ip-?filter|allow-?cidr/i.test(
    key,
  )
}
