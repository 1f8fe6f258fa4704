// The schema of the networking/v1 API types, used to decode objects in API requests and in manifests.
// Source: k8s.io/api 0.37 networking/v1 types.go.
//
// Each entry lists the fields of one type as `name:protobufNumber type`. As in Go, `*` is a pointer (the field may be
// absent) and `[]` is a list. `!` means no `omitempty`, and `<Type:n` inlines another type's fields. `~key` and `@key`
// name the key of a list's items for strategic merge patch and server-side apply, respectively. ../parse-table.ts
// parses this notation.

export const networkingTypes: { readonly [type: string]: string } = {
  HTTPIngressPath: 'path:1 string; pathType:3 *string!; backend:2 IngressBackend!',
  HTTPIngressRuleValue: 'paths:1 []HTTPIngressPath!',
  IPAddress: 'metadata:1 meta.ObjectMeta!; spec:2 IPAddressSpec!',
  IPAddressSpec: 'parentRef:1 *ParentReference',
  Ingress: 'metadata:1 meta.ObjectMeta!; spec:2 IngressSpec!; status:3 IngressStatus!',
  IngressBackend: 'service:4 *IngressServiceBackend; resource:3 *core.TypedLocalObjectReference',
  IngressClass: 'metadata:1 meta.ObjectMeta!; spec:2 IngressClassSpec!',
  IngressClassParametersReference:
    'apiGroup:1 *string; kind:2 string!; name:3 string!; scope:4 *string!; namespace:5 *string',
  IngressClassSpec: 'controller:1 string; parameters:2 *IngressClassParametersReference',
  IngressLoadBalancerIngress: 'ip:1 string; hostname:2 string; ports:4 []IngressPortStatus',
  IngressLoadBalancerStatus: 'ingress:1 []IngressLoadBalancerIngress',
  IngressPortStatus: 'port:1 int!; protocol:2 string!; error:3 *string',
  IngressRule: 'host:1 string; <IngressRuleValue:2',
  IngressRuleValue: 'http:1 *HTTPIngressRuleValue',
  IngressServiceBackend: 'name:1 string!; port:2 ServiceBackendPort!',
  IngressSpec:
    'ingressClassName:4 *string; defaultBackend:1 *IngressBackend; tls:2 []IngressTLS; rules:3 []IngressRule',
  IngressStatus: 'loadBalancer:1 IngressLoadBalancerStatus!',
  IngressTLS: 'hosts:1 []string; secretName:2 string',
  ParentReference: 'group:1 string; resource:2 string; namespace:3 string; name:4 string',
  ServiceBackendPort: 'name:1 string; number:2 int',
  ServiceCIDR: 'metadata:1 meta.ObjectMeta!; spec:2 ServiceCIDRSpec!; status:3 ServiceCIDRStatus!',
  ServiceCIDRSpec: 'cidrs:1 []string',
  ServiceCIDRStatus: 'conditions:1 []meta.Condition~type@type',
}

/** The NetworkPolicy types. They are a separate export so that the bundler can omit them where they are unused. */
export const networkPolicyTypes: { readonly [type: string]: string } = {
  IPBlock: 'cidr:1 string!; except:2 []string',
  NetworkPolicy: 'metadata:1 meta.ObjectMeta!; spec:2 NetworkPolicySpec!',
  NetworkPolicyEgressRule: 'ports:1 []NetworkPolicyPort; to:2 []NetworkPolicyPeer',
  NetworkPolicyIngressRule: 'ports:1 []NetworkPolicyPort; from:2 []NetworkPolicyPeer',
  NetworkPolicyPeer: 'podSelector:1 *meta.LabelSelector; namespaceSelector:2 *meta.LabelSelector; ipBlock:3 *IPBlock',
  NetworkPolicyPort: 'protocol:1 *string; port:2 *IntOrString; endPort:3 *int',
  NetworkPolicySpec:
    'podSelector:1 meta.LabelSelector!; ingress:2 []NetworkPolicyIngressRule; egress:3 []NetworkPolicyEgressRule; policyTypes:4 []string',
}
