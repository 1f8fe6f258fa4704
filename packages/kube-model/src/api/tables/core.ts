// The schema of the core/v1 API types, for decoding and patching objects. Service, ConfigMap, Secret and the other
// types missing here are in core-network.ts. Each entry lists the fields of one type as `name:protobufNumber type`,
// which ../parse-table.ts parses. Source: k8s.io/api 0.37 core/v1 types.go.
//
// - Before a type: `*` is a Go pointer, `[]` a list and `{}` a map. `<Type:1` inlines the fields of another type.
// - After a type: `!` means always serialized (no `omitempty`).
// - For strategic merge patch: `~key` is the merge key (`~` alone merges as a set), and `#` is retainKeys.
// - For server-side apply: `@a|b` are the list map keys (`@` alone makes a set), and `%` is atomic.
//
// For example, `env:7 []EnvVar~name@name` is protobuf field 7, a list that both kinds of patch merge by `name`.

export const coreTypes: { readonly [type: string]: string } = {
  AWSElasticBlockStoreVolumeSource: 'volumeID:1 string!; fsType:2 string; partition:3 int; readOnly:4 bool',
  Affinity: 'nodeAffinity:1 *NodeAffinity; podAffinity:2 *PodAffinity; podAntiAffinity:3 *PodAntiAffinity',
  AppArmorProfile: 'type:1 string!; localhostProfile:2 *string',
  AttachedVolume: 'name:1 string!; devicePath:2 string!',
  AzureDiskVolumeSource:
    'diskName:1 string!; diskURI:2 string!; cachingMode:3 *string; fsType:4 *string; readOnly:5 *bool; kind:6 *string',
  AzureFileVolumeSource: 'secretName:1 string!; shareName:2 string!; readOnly:3 bool',
  Binding: 'metadata:1 meta.ObjectMeta!; target:2 ObjectReference!',
  CSIVolumeSource:
    'driver:1 string!; ' +
    'readOnly:2 *bool; ' +
    'fsType:3 *string; ' +
    'volumeAttributes:4 {}string; ' +
    'nodePublishSecretRef:5 *LocalObjectReference',
  Capabilities: 'add:1 []string; drop:2 []string',
  CephFSVolumeSource:
    'monitors:1 []string!; ' +
    'path:2 string; ' +
    'user:3 string; ' +
    'secretFile:4 string; ' +
    'secretRef:5 *LocalObjectReference; ' +
    'readOnly:6 bool',
  CinderVolumeSource: 'volumeID:1 string!; fsType:2 string; readOnly:3 bool; secretRef:4 *LocalObjectReference',
  ClusterTrustBundleProjection:
    'name:1 *string; ' +
    'signerName:2 *string; ' +
    'labelSelector:3 *meta.LabelSelector; ' +
    'optional:5 *bool; ' +
    'path:4 string!; ' +
    'user:6 *long',
  ConfigMapEnvSource: '<LocalObjectReference:1; optional:2 *bool',
  ConfigMapKeySelector: '<LocalObjectReference:1; key:2 string!; optional:3 *bool',
  ConfigMapNodeConfigSource:
    'namespace:1 string!; name:2 string!; uid:3 string; resourceVersion:4 string; kubeletConfigKey:5 string!',
  ConfigMapProjection: '<LocalObjectReference:1; items:2 []KeyToPath; optional:4 *bool',
  ConfigMapVolumeSource:
    '<LocalObjectReference:1; items:2 []KeyToPath; defaultMode:3 *int; optional:4 *bool; defaultUser:5 *long',
  Container:
    'name:1 string!; ' +
    'image:2 string; ' +
    'command:3 []string; ' +
    'args:4 []string; ' +
    'workingDir:5 string; ' +
    'ports:6 []ContainerPort~containerPort@containerPort|protocol; ' +
    'envFrom:19 []EnvFromSource; ' +
    'env:7 []EnvVar~name@name; ' +
    'resources:8 ResourceRequirements!; ' +
    'resizePolicy:23 []ContainerResizePolicy; ' +
    'restartPolicy:24 *string; ' +
    'restartPolicyRules:25 []ContainerRestartRule; ' +
    'volumeMounts:9 []VolumeMount~mountPath@mountPath; ' +
    'volumeDevices:21 []VolumeDevice~devicePath@devicePath; ' +
    'livenessProbe:10 *Probe; ' +
    'readinessProbe:11 *Probe; ' +
    'startupProbe:22 *Probe; ' +
    'lifecycle:12 *Lifecycle; ' +
    'terminationMessagePath:13 string; ' +
    'terminationMessagePolicy:20 string; ' +
    'imagePullPolicy:14 string; ' +
    'securityContext:15 *SecurityContext; ' +
    'stdin:16 bool; ' +
    'stdinOnce:17 bool; ' +
    'tty:18 bool',
  ContainerExtendedResourceRequest: 'containerName:1 string!; resourceName:2 string!; requestName:3 string!',
  ContainerImage: 'names:1 []string!; sizeBytes:2 long',
  ContainerPort: 'name:1 string; hostPort:2 int; containerPort:3 int!; protocol:4 string; hostIP:5 string',
  ContainerResizePolicy: 'resourceName:1 string!; restartPolicy:2 string!',
  ContainerRestartRule: 'action:1 string; exitCodes:2 *ContainerRestartRuleOnExitCodes',
  ContainerRestartRuleOnExitCodes: 'operator:1 string; values:2 []int@',
  ContainerState:
    'waiting:1 *ContainerStateWaiting; running:2 *ContainerStateRunning; terminated:3 *ContainerStateTerminated',
  ContainerStateRunning: 'startedAt:1 Time!',
  ContainerStateTerminated:
    'exitCode:1 int!; ' +
    'signal:2 int; ' +
    'reason:3 string; ' +
    'message:4 string; ' +
    'startedAt:5 Time!; ' +
    'finishedAt:6 Time!; ' +
    'containerID:7 string',
  ContainerStateWaiting: 'reason:1 string; message:2 string',
  ContainerStatus:
    'name:1 string!; ' +
    'state:2 ContainerState!; ' +
    'lastState:3 ContainerState!; ' +
    'ready:4 bool!; ' +
    'restartCount:5 int!; ' +
    'image:6 string!; ' +
    'imageID:7 string!; ' +
    'containerID:8 string; ' +
    'started:9 *bool; ' +
    'allocatedResources:10 {}Quantity; ' +
    'resources:11 *ResourceRequirements; ' +
    'volumeMounts:12 []VolumeMountStatus~mountPath@mountPath; ' +
    'user:13 *ContainerUser; ' +
    'allocatedResourcesStatus:14 []ResourceStatus~name@name; ' +
    'stopSignal:15 *string',
  ContainerUser: 'linux:1 *LinuxContainerUser',
  DaemonEndpoint: 'Port:1 int!',
  DownwardAPIProjection: 'items:1 []DownwardAPIVolumeFile',
  DownwardAPIVolumeFile:
    'path:1 string!; ' +
    'fieldRef:2 *ObjectFieldSelector; ' +
    'resourceFieldRef:3 *ResourceFieldSelector; ' +
    'mode:4 *int; ' +
    'user:5 *long',
  DownwardAPIVolumeSource: 'items:1 []DownwardAPIVolumeFile; defaultMode:2 *int; defaultUser:3 *long',
  EmptyDirVolumeSource: 'medium:1 string; sizeLimit:2 *Quantity; mode:3 *int',
  EndpointAddress: 'ip:1 string!; hostname:3 string; nodeName:4 *string; targetRef:2 *ObjectReference',
  EndpointPort: 'name:1 string; port:2 int!; protocol:3 string; appProtocol:4 *string',
  EndpointSubset: 'addresses:1 []EndpointAddress; notReadyAddresses:2 []EndpointAddress; ports:3 []EndpointPort',
  Endpoints: 'metadata:1 meta.ObjectMeta!; subsets:2 []EndpointSubset',
  EnvFromSource: 'prefix:1 string; configMapRef:2 *ConfigMapEnvSource; secretRef:3 *SecretEnvSource',
  EnvVar: 'name:1 string!; value:2 string; valueFrom:3 *EnvVarSource',
  EnvVarSource:
    'fieldRef:1 *ObjectFieldSelector; ' +
    'resourceFieldRef:2 *ResourceFieldSelector; ' +
    'configMapKeyRef:3 *ConfigMapKeySelector; ' +
    'secretKeyRef:4 *SecretKeySelector; ' +
    'fileKeyRef:5 *FileKeySelector',
  EphemeralContainer: '<EphemeralContainerCommon:1; targetContainerName:2 string',
  EphemeralContainerCommon:
    'name:1 string!; ' +
    'image:2 string; ' +
    'command:3 []string; ' +
    'args:4 []string; ' +
    'workingDir:5 string; ' +
    'ports:6 []ContainerPort~containerPort@containerPort|protocol; ' +
    'envFrom:19 []EnvFromSource; ' +
    'env:7 []EnvVar~name@name; ' +
    'resources:8 ResourceRequirements!; ' +
    'resizePolicy:23 []ContainerResizePolicy; ' +
    'restartPolicy:24 *string; ' +
    'restartPolicyRules:25 []ContainerRestartRule; ' +
    'volumeMounts:9 []VolumeMount~mountPath@mountPath; ' +
    'volumeDevices:21 []VolumeDevice~devicePath@devicePath; ' +
    'livenessProbe:10 *Probe; ' +
    'readinessProbe:11 *Probe; ' +
    'startupProbe:22 *Probe; ' +
    'lifecycle:12 *Lifecycle; ' +
    'terminationMessagePath:13 string; ' +
    'terminationMessagePolicy:20 string; ' +
    'imagePullPolicy:14 string; ' +
    'securityContext:15 *SecurityContext; ' +
    'stdin:16 bool; ' +
    'stdinOnce:17 bool; ' +
    'tty:18 bool',
  EphemeralVolumeSource: 'volumeClaimTemplate:1 *PersistentVolumeClaimTemplate',
  Event:
    'metadata:1 meta.ObjectMeta!; ' +
    'involvedObject:2 ObjectReference!; ' +
    'reason:3 string; ' +
    'message:4 string; ' +
    'source:5 EventSource!; ' +
    'firstTimestamp:6 Time!; ' +
    'lastTimestamp:7 Time!; ' +
    'count:8 int; ' +
    'type:9 string; ' +
    'eventTime:10 MicroTime!; ' +
    'series:11 *EventSeries; ' +
    'action:12 string; ' +
    'related:13 *ObjectReference; ' +
    'reportingComponent:14 string!; ' +
    'reportingInstance:15 string!',
  EventSeries: 'count:1 int; lastObservedTime:2 MicroTime!',
  EventSource: 'component:1 string; host:2 string',
  EvictionResponder: 'name:1 string!; priority:2 *int!',
  ExecAction: 'command:1 []string',
  FCVolumeSource: 'targetWWNs:1 []string; lun:2 *int; fsType:3 string; readOnly:4 bool; wwids:5 []string',
  FileKeySelector: 'volumeName:1 string!; path:2 string!; key:3 string!; optional:4 *bool',
  FlexVolumeSource:
    'driver:1 string!; fsType:2 string; secretRef:3 *LocalObjectReference; readOnly:4 bool; options:5 {}string',
  FlockerVolumeSource: 'datasetName:1 string; datasetUUID:2 string',
  GCEPersistentDiskVolumeSource: 'pdName:1 string!; fsType:2 string; partition:3 int; readOnly:4 bool',
  GRPCAction: 'port:1 int!; service:2 *string!; mode:3 *string',
  GitRepoVolumeSource: 'repository:1 string!; revision:2 string; directory:3 string',
  GlusterfsVolumeSource: 'endpoints:1 string!; path:2 string!; readOnly:3 bool',
  HTTPGetAction:
    'path:1 string; ' +
    'port:2 IntOrString!; ' +
    'host:3 string; ' +
    'scheme:4 string; ' +
    'httpHeaders:5 []HTTPHeader; ' +
    'protocol:6 *string',
  HTTPHeader: 'name:1 string!; value:2 string!',
  HostAlias: 'ip:1 string!; hostnames:2 []string',
  HostIP: 'ip:1 string!',
  HostPathVolumeSource: 'path:1 string!; type:2 *string',
  ISCSIVolumeSource:
    'targetPortal:1 string!; ' +
    'iqn:2 string!; ' +
    'lun:3 int!; ' +
    'iscsiInterface:4 string; ' +
    'fsType:5 string; ' +
    'readOnly:6 bool; ' +
    'portals:7 []string; ' +
    'chapAuthDiscovery:8 bool; ' +
    'chapAuthSession:11 bool; ' +
    'secretRef:10 *LocalObjectReference; ' +
    'initiatorName:12 *string',
  ImageVolumeSource: 'reference:1 string; pullPolicy:2 string',
  ImageVolumeStatus: 'imageRef:1 string',
  KeyToPath: 'key:1 string!; path:2 string!; mode:3 *int; user:4 *long',
  Lifecycle: 'postStart:1 *LifecycleHandler; preStop:2 *LifecycleHandler; stopSignal:3 *string',
  LifecycleHandler: 'exec:1 *ExecAction; httpGet:2 *HTTPGetAction; tcpSocket:3 *TCPSocketAction; sleep:4 *SleepAction',
  LimitRange: 'metadata:1 meta.ObjectMeta!; spec:2 LimitRangeSpec!',
  LimitRangeItem:
    'type:1 string!; ' +
    'max:2 {}Quantity; ' +
    'min:3 {}Quantity; ' +
    'default:4 {}Quantity; ' +
    'defaultRequest:5 {}Quantity; ' +
    'maxLimitRequestRatio:6 {}Quantity',
  LimitRangeSpec: 'limits:1 []LimitRangeItem!',
  LinuxContainerUser: 'uid:1 long!; gid:2 long!; supplementalGroups:3 []long',
  LocalObjectReference: 'name:1 string',
  ModifyVolumeStatus: 'targetVolumeAttributesClassName:1 string; status:2 string!',
  NFSVolumeSource: 'server:1 string!; path:2 string!; readOnly:3 bool',
  Namespace: 'metadata:1 meta.ObjectMeta!; spec:2 NamespaceSpec!; status:3 NamespaceStatus!',
  NamespaceCondition: 'type:1 string!; status:2 string!; lastTransitionTime:4 Time!; reason:5 string; message:6 string',
  NamespaceSpec: 'finalizers:1 []string',
  NamespaceStatus: 'phase:1 string; conditions:2 []NamespaceCondition~type@type',
  Node: 'metadata:1 meta.ObjectMeta!; spec:2 NodeSpec!; status:3 NodeStatus!',
  NodeAddress: 'type:1 string!; address:2 string!',
  NodeAffinity:
    'requiredDuringSchedulingIgnoredDuringExecution:1 *NodeSelector; ' +
    'preferredDuringSchedulingIgnoredDuringExecution:2 []PreferredSchedulingTerm',
  NodeAllocatableMappedResources: 'name:1 string!; quantity:2 *Quantity!',
  NodeAllocatableOverheadResources: 'name:1 string!; perPod:2 *Quantity; perContainer:3 *Quantity',
  NodeAllocatableResourceClaimStatus:
    'resourceClaimName:1 string!; ' +
    'containers:2 []string@; ' +
    'mapping:4 []NodeAllocatableMappedResources~name@name; ' +
    'overhead:5 []NodeAllocatableOverheadResources~name@name',
  NodeCondition:
    'type:1 string!; ' +
    'status:2 string!; ' +
    'lastHeartbeatTime:3 Time!; ' +
    'lastTransitionTime:4 Time!; ' +
    'reason:5 string; ' +
    'message:6 string',
  NodeConfigSource: 'configMap:2 *ConfigMapNodeConfigSource',
  NodeConfigStatus:
    'assigned:1 *NodeConfigSource; active:2 *NodeConfigSource; lastKnownGood:3 *NodeConfigSource; error:4 string',
  NodeDaemonEndpoints: 'kubeletEndpoint:1 DaemonEndpoint!',
  NodeFeatures: 'supplementalGroupsPolicy:1 *bool',
  NodePodPreemptionPolicy: 'disableResizePreemption:1 []string@',
  NodeRuntimeHandler: 'name:1 string!; features:2 *NodeRuntimeHandlerFeatures',
  NodeRuntimeHandlerFeatures: 'recursiveReadOnlyMounts:1 *bool; userNamespaces:2 *bool',
  NodeSelector: 'nodeSelectorTerms:1 []NodeSelectorTerm!',
  NodeSelectorRequirement: 'key:1 string!; operator:2 string!; values:3 []string',
  NodeSelectorTerm: 'matchExpressions:1 []NodeSelectorRequirement; matchFields:2 []NodeSelectorRequirement',
  NodeSpec:
    'podCIDR:1 string; ' +
    'podCIDRs:7 []string~@; ' +
    'providerID:3 string; ' +
    'unschedulable:4 bool; ' +
    'taints:5 []Taint; ' +
    'configSource:6 *NodeConfigSource; ' +
    'externalID:2 string; ' +
    'podPreemptionPolicy:8 *NodePodPreemptionPolicy',
  NodeStatus:
    'capacity:1 {}Quantity; ' +
    'allocatable:2 {}Quantity; ' +
    'phase:3 string; ' +
    'conditions:4 []NodeCondition~type@type; ' +
    'addresses:5 []NodeAddress~type@type; ' +
    'daemonEndpoints:6 NodeDaemonEndpoints!; ' +
    'nodeInfo:7 NodeSystemInfo!; ' +
    'images:8 []ContainerImage; ' +
    'volumesInUse:9 []string; ' +
    'volumesAttached:10 []AttachedVolume; ' +
    'config:11 *NodeConfigStatus; ' +
    'runtimeHandlers:12 []NodeRuntimeHandler; ' +
    'features:13 *NodeFeatures; ' +
    'declaredFeatures:14 []string',
  NodeSwapStatus: 'capacity:1 *long',
  NodeSystemInfo:
    'machineID:1 string!; ' +
    'systemUUID:2 string!; ' +
    'bootID:3 string!; ' +
    'kernelVersion:4 string!; ' +
    'osImage:5 string!; ' +
    'containerRuntimeVersion:6 string!; ' +
    'kubeletVersion:7 string!; ' +
    'kubeProxyVersion:8 string!; ' +
    'operatingSystem:9 string!; ' +
    'architecture:10 string!; ' +
    'swap:11 *NodeSwapStatus; ' +
    'runningInUserNamespace:12 *bool',
  ObjectFieldSelector: 'apiVersion:1 string; fieldPath:2 string!',
  PersistentVolumeClaim:
    'metadata:1 meta.ObjectMeta!; spec:2 PersistentVolumeClaimSpec!; status:3 PersistentVolumeClaimStatus!',
  PersistentVolumeClaimCondition:
    'type:1 string!; ' +
    'status:2 string!; ' +
    'lastProbeTime:3 Time!; ' +
    'lastTransitionTime:4 Time!; ' +
    'reason:5 string; ' +
    'message:6 string',
  PersistentVolumeClaimSpec:
    'accessModes:1 []string; ' +
    'selector:4 *meta.LabelSelector; ' +
    'resources:2 VolumeResourceRequirements!; ' +
    'volumeName:3 string; ' +
    'storageClassName:5 *string; ' +
    'volumeMode:6 *string; ' +
    'dataSource:7 *TypedLocalObjectReference; ' +
    'dataSourceRef:8 *TypedObjectReference; ' +
    'volumeAttributesClassName:9 *string',
  PersistentVolumeClaimStatus:
    'phase:1 string; ' +
    'accessModes:2 []string; ' +
    'capacity:3 {}Quantity; ' +
    'conditions:4 []PersistentVolumeClaimCondition~type@type; ' +
    'allocatedResources:5 {}Quantity; ' +
    'allocatedResourceStatuses:7 {}string; ' +
    'currentVolumeAttributesClassName:8 *string; ' +
    'modifyVolumeStatus:9 *ModifyVolumeStatus; ' +
    'healthStatus:10 *VolumeHealthStatus',
  PersistentVolumeClaimTemplate: 'metadata:1 meta.ObjectMeta!; spec:2 PersistentVolumeClaimSpec!',
  PersistentVolumeClaimVolumeSource: 'claimName:1 string!; readOnly:2 bool',
  PhotonPersistentDiskVolumeSource: 'pdID:1 string!; fsType:2 string',
  Pod: 'metadata:1 meta.ObjectMeta!; spec:2 PodSpec!; status:3 PodStatus!',
  PodAffinity:
    'requiredDuringSchedulingIgnoredDuringExecution:1 []PodAffinityTerm; ' +
    'preferredDuringSchedulingIgnoredDuringExecution:2 []WeightedPodAffinityTerm',
  PodAffinityTerm:
    'labelSelector:1 *meta.LabelSelector; ' +
    'namespaces:2 []string; ' +
    'topologyKey:3 string!; ' +
    'namespaceSelector:4 *meta.LabelSelector; ' +
    'matchLabelKeys:5 []string; ' +
    'mismatchLabelKeys:6 []string',
  PodAntiAffinity:
    'requiredDuringSchedulingIgnoredDuringExecution:1 []PodAffinityTerm; ' +
    'preferredDuringSchedulingIgnoredDuringExecution:2 []WeightedPodAffinityTerm',
  PodCertificateProjection:
    'signerName:1 string; ' +
    'keyType:2 string; ' +
    'maxExpirationSeconds:3 *int; ' +
    'credentialBundlePath:4 string; ' +
    'keyPath:5 string; ' +
    'certificateChainPath:6 string; ' +
    'userAnnotations:7 {}string; ' +
    'user:8 *long',
  PodCondition:
    'type:1 string!; ' +
    'observedGeneration:7 long; ' +
    'status:2 string!; ' +
    'lastProbeTime:3 Time!; ' +
    'lastTransitionTime:4 Time!; ' +
    'reason:5 string; ' +
    'message:6 string',
  PodDNSConfig: 'nameservers:1 []string; searches:2 []string; options:3 []PodDNSConfigOption',
  PodDNSConfigOption: 'name:1 string; value:2 *string',
  PodExtendedResourceClaimStatus: 'requestMappings:1 []ContainerExtendedResourceRequest!; resourceClaimName:2 string!',
  PodIP: 'ip:1 string!',
  PodOS: 'name:1 string!',
  PodReadinessGate: 'conditionType:1 string!',
  PodResourceClaim: 'name:1 string!; resourceClaimName:3 *string; resourceClaimTemplateName:4 *string',
  PodResourceClaimStatus: 'name:1 string!; resourceClaimName:2 *string',
  PodSchedulingGate: 'name:1 string!',
  PodSchedulingGroup: 'podGroupName:1 *string',
  PodSecurityContext:
    'seLinuxOptions:1 *SELinuxOptions; ' +
    'windowsOptions:8 *WindowsSecurityContextOptions; ' +
    'runAsUser:2 *long; ' +
    'runAsGroup:6 *long; ' +
    'runAsNonRoot:3 *bool; ' +
    'supplementalGroups:4 []long; ' +
    'supplementalGroupsPolicy:12 *string; ' +
    'fsGroup:5 *long; ' +
    'sysctls:7 []Sysctl; ' +
    'fsGroupChangePolicy:9 *string; ' +
    'seccompProfile:10 *SeccompProfile; ' +
    'appArmorProfile:11 *AppArmorProfile; ' +
    'seLinuxChangePolicy:13 *string',
  PodSpec:
    'volumes:1 []Volume~name#@name; ' +
    'initContainers:20 []Container~name@name; ' +
    'containers:2 []Container!~name@name; ' +
    'ephemeralContainers:34 []EphemeralContainer~name@name; ' +
    'restartPolicy:3 string; ' +
    'terminationGracePeriodSeconds:4 *long; ' +
    'activeDeadlineSeconds:5 *long; ' +
    'dnsPolicy:6 string; ' +
    'nodeSelector:7 {}string%; ' +
    'serviceAccountName:8 string; ' +
    'serviceAccount:9 string; ' +
    'automountServiceAccountToken:21 *bool; ' +
    'nodeName:10 string; ' +
    'hostNetwork:11 bool; ' +
    'hostPID:12 bool; ' +
    'hostIPC:13 bool; ' +
    'shareProcessNamespace:27 *bool; ' +
    'securityContext:14 *PodSecurityContext; ' +
    'imagePullSecrets:15 []LocalObjectReference~name@name; ' +
    'hostname:16 string; ' +
    'subdomain:17 string; ' +
    'affinity:18 *Affinity; ' +
    'schedulerName:19 string; ' +
    'tolerations:22 []Toleration; ' +
    'hostAliases:23 []HostAlias~ip@ip; ' +
    'priorityClassName:24 string; ' +
    'priority:25 *int; ' +
    'dnsConfig:26 *PodDNSConfig; ' +
    'readinessGates:28 []PodReadinessGate; ' +
    'runtimeClassName:29 *string; ' +
    'enableServiceLinks:30 *bool; ' +
    'preemptionPolicy:31 *string; ' +
    'overhead:32 {}Quantity; ' +
    'topologySpreadConstraints:33 []TopologySpreadConstraint~topologyKey@topologyKey|whenUnsatisfiable; ' +
    'setHostnameAsFQDN:35 *bool; ' +
    'os:36 *PodOS; ' +
    'hostUsers:37 *bool; ' +
    'schedulingGates:38 []PodSchedulingGate~name@name; ' +
    'resourceClaims:39 []PodResourceClaim~name#@name; ' +
    'resources:40 *ResourceRequirements; ' +
    'hostnameOverride:41 *string; ' +
    'schedulingGroup:43 *PodSchedulingGroup; ' +
    'evictionResponders:44 []EvictionResponder~name@name',
  PodStatus:
    'observedGeneration:17 long; ' +
    'phase:1 string; ' +
    'conditions:2 []PodCondition~type@type; ' +
    'message:3 string; ' +
    'reason:4 string; ' +
    'nominatedNodeName:11 string; ' +
    'hostIP:5 string; ' +
    'hostIPs:16 []HostIP~ip; ' +
    'podIP:6 string; ' +
    'podIPs:12 []PodIP~ip@ip; ' +
    'startTime:7 *Time; ' +
    'initContainerStatuses:10 []ContainerStatus; ' +
    'containerStatuses:8 []ContainerStatus; ' +
    'qosClass:9 string; ' +
    'ephemeralContainerStatuses:13 []ContainerStatus; ' +
    'resize:14 string; ' +
    'resourceClaimStatuses:15 []PodResourceClaimStatus~name#@name; ' +
    'extendedResourceClaimStatus:18 *PodExtendedResourceClaimStatus; ' +
    'allocatedResources:19 {}Quantity; ' +
    'resources:20 *ResourceRequirements; ' +
    'nodeAllocatableResourceClaimStatuses:21 []NodeAllocatableResourceClaimStatus~resourceClaimName@resourceClaimName; ' +
    'volumeHealth:22 []PodVolumeHealth@name',
  PodTemplate: 'metadata:1 meta.ObjectMeta!; template:2 PodTemplateSpec!',
  PodTemplateSpec: 'metadata:1 meta.ObjectMeta!; spec:2 PodSpec!',
  PodVolumeHealth:
    'name:1 string!; healthConditions:2 []VolumeHealthCondition~status@status|reason; lastTransitionTime:3 Time!',
  PortworxVolumeSource: 'volumeID:1 string!; fsType:2 string; readOnly:3 bool',
  PreferredSchedulingTerm: 'weight:1 int!; preference:2 NodeSelectorTerm!',
  Probe:
    '<ProbeHandler:1; ' +
    'initialDelaySeconds:2 int; ' +
    'timeoutSeconds:3 int; ' +
    'periodSeconds:4 int; ' +
    'successThreshold:5 int; ' +
    'failureThreshold:6 int; ' +
    'terminationGracePeriodSeconds:7 *long',
  ProbeHandler: 'exec:1 *ExecAction; httpGet:2 *HTTPGetAction; tcpSocket:3 *TCPSocketAction; grpc:4 *GRPCAction',
  ProjectedVolumeSource: 'sources:1 []VolumeProjection!; defaultMode:2 *int; defaultUser:3 *long',
  QuobyteVolumeSource:
    'registry:1 string!; volume:2 string!; readOnly:3 bool; user:4 string; group:5 string; tenant:6 string',
  RBDVolumeSource:
    'monitors:1 []string!; ' +
    'image:2 string!; ' +
    'fsType:3 string; ' +
    'pool:4 string; ' +
    'user:5 string; ' +
    'keyring:6 string; ' +
    'secretRef:7 *LocalObjectReference; ' +
    'readOnly:8 bool',
  ReplicationController:
    'metadata:1 meta.ObjectMeta!; spec:2 ReplicationControllerSpec!; status:3 ReplicationControllerStatus!',
  ReplicationControllerCondition:
    'type:1 string!; status:2 string!; lastTransitionTime:3 Time!; reason:4 string; message:5 string',
  ReplicationControllerSpec:
    'replicas:1 *int; minReadySeconds:4 int; selector:2 {}string%; template:3 *PodTemplateSpec',
  ReplicationControllerStatus:
    'replicas:1 int!; ' +
    'fullyLabeledReplicas:2 int; ' +
    'readyReplicas:4 int; ' +
    'availableReplicas:5 int; ' +
    'observedGeneration:3 long; ' +
    'conditions:6 []ReplicationControllerCondition~type@type',
  ResourceClaim: 'name:1 string!; request:2 string',
  ResourceFieldSelector: 'containerName:1 string; resource:2 string!; divisor:3 Quantity',
  ResourceHealth: 'resourceID:1 string!; health:2 string; message:6 *string',
  ResourceQuota: 'metadata:1 meta.ObjectMeta!; spec:2 ResourceQuotaSpec!; status:3 ResourceQuotaStatus!',
  ResourceQuotaSpec: 'hard:1 {}Quantity; scopes:2 []string; scopeSelector:3 *ScopeSelector',
  ResourceQuotaStatus: 'hard:1 {}Quantity; used:2 {}Quantity',
  ResourceRequirements: 'limits:1 {}Quantity; requests:2 {}Quantity; claims:3 []ResourceClaim@name',
  ResourceStatus: 'name:1 string!; resources:2 []ResourceHealth@resourceID',
  SELinuxOptions: 'user:1 string; role:2 string; type:3 string; level:4 string',
  ScaleIOVolumeSource:
    'gateway:1 string!; ' +
    'system:2 string!; ' +
    'secretRef:3 *LocalObjectReference!; ' +
    'sslEnabled:4 bool; ' +
    'protectionDomain:5 string; ' +
    'storagePool:6 string; ' +
    'storageMode:7 string; ' +
    'volumeName:8 string; ' +
    'fsType:9 string; ' +
    'readOnly:10 bool',
  ScopeSelector: 'matchExpressions:1 []ScopedResourceSelectorRequirement',
  ScopedResourceSelectorRequirement: 'scopeName:1 string!; operator:2 string!; values:3 []string',
  SeccompProfile: 'type:1 string!; localhostProfile:2 *string',
  SecretEnvSource: '<LocalObjectReference:1; optional:2 *bool',
  SecretKeySelector: '<LocalObjectReference:1; key:2 string!; optional:3 *bool',
  SecretProjection: '<LocalObjectReference:1; items:2 []KeyToPath; optional:4 *bool',
  SecretVolumeSource:
    'secretName:1 string; items:2 []KeyToPath; defaultMode:3 *int; optional:4 *bool; defaultUser:5 *long',
  SecurityContext:
    'capabilities:1 *Capabilities; ' +
    'privileged:2 *bool; ' +
    'seLinuxOptions:3 *SELinuxOptions; ' +
    'windowsOptions:10 *WindowsSecurityContextOptions; ' +
    'runAsUser:4 *long; ' +
    'runAsGroup:8 *long; ' +
    'runAsNonRoot:5 *bool; ' +
    'readOnlyRootFilesystem:6 *bool; ' +
    'allowPrivilegeEscalation:7 *bool; ' +
    'procMount:9 *string; ' +
    'seccompProfile:11 *SeccompProfile; ' +
    'appArmorProfile:12 *AppArmorProfile',
  ServiceAccount:
    'metadata:1 meta.ObjectMeta!; ' +
    'secrets:2 []ObjectReference~name@name; ' +
    'imagePullSecrets:3 []LocalObjectReference; ' +
    'automountServiceAccountToken:4 *bool',
  ServiceAccountTokenProjection: 'audience:1 string; expirationSeconds:2 *long; path:3 string!; user:4 *long',
  SleepAction: 'seconds:1 long!',
  StorageOSVolumeSource:
    'volumeName:1 string; ' +
    'volumeNamespace:2 string; ' +
    'fsType:3 string; ' +
    'readOnly:4 bool; ' +
    'secretRef:5 *LocalObjectReference',
  Sysctl: 'name:1 string!; value:2 string!',
  TCPSocketAction: 'port:1 IntOrString!; host:2 string',
  Taint: 'key:1 string!; value:2 string; effect:3 string!; timeAdded:4 *Time',
  Toleration: 'key:1 string; operator:2 string; value:3 string; effect:4 string; tolerationSeconds:5 *long',
  TopologySelectorLabelRequirement: 'key:1 string!; values:2 []string!',
  TopologySelectorTerm: 'matchLabelExpressions:1 []TopologySelectorLabelRequirement',
  TopologySpreadConstraint:
    'maxSkew:1 int!; ' +
    'topologyKey:2 string!; ' +
    'whenUnsatisfiable:3 string!; ' +
    'labelSelector:4 *meta.LabelSelector; ' +
    'minDomains:5 *int; ' +
    'nodeAffinityPolicy:6 *string; ' +
    'nodeTaintsPolicy:7 *string; ' +
    'matchLabelKeys:8 []string',
  TypedObjectReference: 'apiGroup:1 *string!; kind:2 string!; name:3 string!; namespace:4 *string',
  Volume: 'name:1 string!; <VolumeSource:2',
  VolumeDevice: 'name:1 string!; devicePath:2 string!',
  VolumeHealthCondition: 'status:1 string!; reason:2 string!; message:3 string',
  VolumeHealthStatus: 'healthConditions:1 []VolumeHealthCondition~status@status|reason; lastTransitionTime:2 Time!',
  VolumeMount:
    'name:1 string!; ' +
    'readOnly:2 bool; ' +
    'recursiveReadOnly:7 *string; ' +
    'mountPath:3 string!; ' +
    'subPath:4 string; ' +
    'mountPropagation:5 *string; ' +
    'subPathExpr:6 string; ' +
    'bindMountOptions:8 []string@',
  VolumeMountStatus:
    'name:1 string!; mountPath:2 string!; readOnly:3 bool; recursiveReadOnly:4 *string; volumeStatus:5 *VolumeStatus',
  VolumeProjection:
    'secret:1 *SecretProjection; ' +
    'downwardAPI:2 *DownwardAPIProjection; ' +
    'configMap:3 *ConfigMapProjection; ' +
    'serviceAccountToken:4 *ServiceAccountTokenProjection; ' +
    'clusterTrustBundle:5 *ClusterTrustBundleProjection; ' +
    'podCertificate:6 *PodCertificateProjection',
  VolumeResourceRequirements: 'limits:1 {}Quantity; requests:2 {}Quantity',
  VolumeSource:
    'hostPath:1 *HostPathVolumeSource; ' +
    'emptyDir:2 *EmptyDirVolumeSource; ' +
    'gcePersistentDisk:3 *GCEPersistentDiskVolumeSource; ' +
    'awsElasticBlockStore:4 *AWSElasticBlockStoreVolumeSource; ' +
    'gitRepo:5 *GitRepoVolumeSource; ' +
    'secret:6 *SecretVolumeSource; ' +
    'nfs:7 *NFSVolumeSource; ' +
    'iscsi:8 *ISCSIVolumeSource; ' +
    'glusterfs:9 *GlusterfsVolumeSource; ' +
    'persistentVolumeClaim:10 *PersistentVolumeClaimVolumeSource; ' +
    'rbd:11 *RBDVolumeSource; ' +
    'flexVolume:12 *FlexVolumeSource; ' +
    'cinder:13 *CinderVolumeSource; ' +
    'cephfs:14 *CephFSVolumeSource; ' +
    'flocker:15 *FlockerVolumeSource; ' +
    'downwardAPI:16 *DownwardAPIVolumeSource; ' +
    'fc:17 *FCVolumeSource; ' +
    'azureFile:18 *AzureFileVolumeSource; ' +
    'configMap:19 *ConfigMapVolumeSource; ' +
    'vsphereVolume:20 *VsphereVirtualDiskVolumeSource; ' +
    'quobyte:21 *QuobyteVolumeSource; ' +
    'azureDisk:22 *AzureDiskVolumeSource; ' +
    'photonPersistentDisk:23 *PhotonPersistentDiskVolumeSource; ' +
    'projected:26 *ProjectedVolumeSource; ' +
    'portworxVolume:24 *PortworxVolumeSource; ' +
    'scaleIO:25 *ScaleIOVolumeSource; ' +
    'storageos:27 *StorageOSVolumeSource; ' +
    'csi:28 *CSIVolumeSource; ' +
    'ephemeral:29 *EphemeralVolumeSource; ' +
    'image:30 *ImageVolumeSource',
  VolumeStatus: 'image:1 *ImageVolumeStatus',
  VsphereVirtualDiskVolumeSource:
    'volumePath:1 string!; fsType:2 string; storagePolicyName:3 string; storagePolicyID:4 string',
  WeightedPodAffinityTerm: 'weight:1 int!; podAffinityTerm:2 PodAffinityTerm!',
  WindowsSecurityContextOptions:
    'gmsaCredentialSpecName:1 *string; gmsaCredentialSpec:2 *string; runAsUserName:3 *string; hostProcess:4 *bool',
}
