// The schema of the core/v1 types that the DNS, proxy and ingress controllers read. They are separate from core.ts so
// that those programs' bundles omit the other core types. Each entry lists the fields of one type as
// `name:protobufNumber type`; ../parse-table.ts explains the notation. Source: k8s.io/api 0.37 core/v1 types.go.

export const coreNetworkTypes: { readonly [type: string]: string } = {
  ClientIPConfig: 'timeoutSeconds:1 *int',
  ConfigMap: 'metadata:1 meta.ObjectMeta!; immutable:4 *bool; data:2 {}string; binaryData:3 {}bytes',
  LoadBalancerIngress: 'ip:1 string; hostname:2 string; ipMode:3 *string; ports:4 []PortStatus',
  LoadBalancerStatus: 'ingress:1 []LoadBalancerIngress',
  ObjectReference:
    'kind:1 string; namespace:2 string; name:3 string; uid:4 string; apiVersion:5 string; resourceVersion:6 string; fieldPath:7 string',
  PortStatus: 'port:1 int!; protocol:2 string!; error:3 *string',
  Secret: 'metadata:1 meta.ObjectMeta!; immutable:5 *bool; data:2 {}bytes; stringData:4 {}string; type:3 string',
  Service: 'metadata:1 meta.ObjectMeta!; spec:2 ServiceSpec!; status:3 ServiceStatus!',
  ServicePort:
    'name:1 string; protocol:2 string; appProtocol:6 *string; port:3 int!; targetPort:4 IntOrString!; nodePort:5 int',
  ServiceSpec:
    'ports:1 []ServicePort~port@port|protocol; selector:2 {}string%; clusterIP:3 string; clusterIPs:18 []string; type:4 string; externalIPs:5 []string; sessionAffinity:7 string; loadBalancerIP:8 string; loadBalancerSourceRanges:9 []string; externalName:10 string; externalTrafficPolicy:11 string; healthCheckNodePort:12 int; publishNotReadyAddresses:13 bool; sessionAffinityConfig:14 *SessionAffinityConfig; ipFamilies:19 []string; ipFamilyPolicy:17 *string; allocateLoadBalancerNodePorts:20 *bool; loadBalancerClass:21 *string; internalTrafficPolicy:22 *string; trafficDistribution:23 *string',
  ServiceStatus: 'loadBalancer:1 LoadBalancerStatus!; conditions:2 []meta.Condition~type@type',
  SessionAffinityConfig: 'clientIP:1 *ClientIPConfig',
  TypedLocalObjectReference: 'apiGroup:1 *string!; kind:2 string!; name:3 string!',
}
