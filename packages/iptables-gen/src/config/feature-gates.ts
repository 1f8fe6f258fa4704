// The feature gates of Kubernetes 1.37.2, against which `loadConfiguration` checks `featureGates`. Few of them affect
// kube-proxy. A gate is either settable, or locked to true (`gatesLockedToTrue`) or to false (`gatesLockedToFalse`).

// biome-ignore format: a table of names
const settableGates: ReadonlySet<string> = new Set([
  'APIResponseCompression', 'APIServerIdentity', 'APIServerWebhookAuthenticationToken', 'APIServingWithRoutine',
  'AllAlpha', 'AllBeta', 'AllowDNSOnlyNodeCSR', 'AllowInsecureKubeletCertificateSigningRequests',
  'AllowParsingUserUIDFromCertAuth', 'AllowServiceExternalIPs', 'AllowUnsafeMalformedObjectDeletion', 'AtomicFIFO',
  'AtomicWriteVolumeUserFields', 'AuthorizePodWebsocketUpgradeCreatePermission', 'CBORServingAndStorage',
  'CPUManagerPolicyAlphaOptions', 'CPUManagerPolicyBetaOptions', 'CRDObservedGenerationTracking', 'CRIListStreaming',
  'CSIVolumeHealth', 'ChangeContainerStatusOnKubeletRestart', 'ClearingNominatedNodeNameAfterBinding',
  'ClientsAllowCARotation', 'ClientsAllowCBOR', 'ClientsAllowTLSCacheGC', 'ClientsPreferCBOR',
  'CloudControllerManagerWatchBasedRoutesReconciliation', 'CloudControllerManagerWebhook', 'ClusterTrustBundle',
  'ClusterTrustBundleProjection', 'ComponentFlagz', 'ComponentStatusz', 'CompositePodGroup',
  'ConcurrentWatchObjectDecode', 'ConsistentListFromCacheSkipTimeoutFallback', 'ConstrainedImpersonation',
  'ContainerCheckpoint', 'ContainerRestartRules', 'ContainerStopSignals', 'ContextualLogging',
  'ControllerManagerReleaseLeaderElectionLockOnExit', 'CoordinatedLeaderElection', 'CrossNamespaceVolumeDataSource',
  'CustomCPUCFSQuotaPeriod', 'DRAConsumableCapacity', 'DRADerivedAttributes', 'DRADeviceBindingConditions',
  'DRADeviceCompatibilityGroups', 'DRADeviceTaintRules', 'DRADeviceTaints', 'DRAFractionalCapacityRange',
  'DRAListTypeAttributes', 'DRANodeAllocatableResources', 'DRAOptionalNodeOperations', 'DRAPartitionableDevices',
  'DRAPartitionableDevicesType', 'DRAResourceClaimGranularStatusAuthorization', 'DRAResourcePoolStatus',
  'DRASchedulerFilterTimeout', 'DRAWorkloadResourceClaims', 'DeclarativeValidationBeta', 'DefaultPodSysctls',
  'DeploymentReplicaSetTerminatingReplicas', 'DetectCacheInconsistency', 'EmptyDirVolumeMode', 'EnvFiles',
  'EtcdRangeStream', 'EventedPLEG', 'EvictionRequestAPI', 'ExcludeAdmissionWebhookVirtualResources',
  'ExtendWebSocketsToKubelet', 'GRPCContainerProbeTLS', 'GenericWorkload', 'GracefulNodeShutdown',
  'GracefulNodeShutdownBasedOnPodPriority', 'H2CContainerProbe', 'HPAGeneration', 'HPAOptimizedSelectorStore',
  'HPAScaleToZero', 'HugepageAwareEviction', 'ImageVolumeWithDigest', 'InOrderInformersBatchProcess',
  'InPlacePodLevelResourcesVerticalScaling', 'InPlacePodVerticalScalingExclusiveCPUs',
  'InPlacePodVerticalScalingExclusiveMemory', 'InPlacePodVerticalScalingMemoryBackedVolumes',
  'InPlacePodVerticalScalingSchedulerPreemption', 'InformerResourceVersion', 'InterPodAffinityHostnameFastPath',
  'KMSv1', 'KubeProxyIPVS', 'KubeProxyNFTablesLocalhostNodePorts', 'KubeletAllocatedPodsEndpoint',
  'KubeletCrashLoopBackOffMax', 'KubeletEnsureSecretPulledImages', 'KubeletInUserNamespace',
  'KubeletPodResourcesListUseActivePods', 'KubeletRegistrationGetOnExistsOnly', 'KubeletSeparateDiskGC',
  'KubeletServiceAccountTokenForCredentialProviders', 'ListFromCacheSnapshot',
  'LocalStorageCapacityIsolationFSQuotaMonitoring', 'LoggingAlphaOptions', 'LoggingBetaOptions',
  'ManifestBasedAdmissionControlConfig', 'MatchLabelKeysInPodTopologySpread',
  'MatchLabelKeysInPodTopologySpreadSelectorMerge', 'MaxUnavailableStatefulSet', 'MemoryQoS', 'MutablePVNodeAffinity',
  'MutablePodResourcesForSuspendedJobs', 'MutableSchedulingDirectivesForSuspendedJobs', 'MutatingAdmissionPolicy',
  'NFTablesNetlink', 'NativeHistograms', 'NodeControllerLeaseCircuitBreaker', 'NodeLifecycleConditions',
  'NominatedNodeNameForExpectation', 'OpenAPIEnums', 'OpportunisticBatching', 'PersistentVolumeClaimUnusedSinceTime',
  'PodAndContainerStatsFromCRI', 'PodCertificateRequest', 'PodDeletionCost', 'PodGroupPreemptionPolicy',
  'PodLevelResourceManagers', 'PodLevelResources', 'PodLevelResourcesFixDefaulting',
  'PodLevelResourcesFixKubeletQOSClass', 'PodLogsQuerySplitStreams', 'PodTopologyLabelsAdmission', 'PodsAPI',
  'PortForwardWebsockets', 'QOSReserved', 'ReduceDefaultCrashLoopBackOffDecay', 'ReloadKubeletClientCAFile',
  'ReloadKubeletServerCertificateFile', 'RemoteRequestHeaderUID', 'ResourceHealthStatus',
  'ResourceHealthStatusMessage', 'RestartAllContainersOnContainerExits', 'RotateKubeletServerCertificate',
  'RuntimeClassInImageCriApi', 'SELinuxMount', 'SchedulerAsyncAPICalls', 'SchedulerAsyncPreemption',
  'SchedulerPopFromBackoffQ', 'SchedulerPreQueueingHints', 'ServiceAccountNodeAudienceRestriction',
  'ServiceCIDRStatusFieldWiping', 'ShardedListAndWatch', 'SizeBasedListCostEstimate',
  'StaleControllerConsistencyDaemonSet', 'StaleControllerConsistencyHPA', 'StaleControllerConsistencyJob',
  'StaleControllerConsistencyReplicaSet', 'StaleControllerConsistencyStatefulSet', 'StatefulSetRecreateStrategy',
  'StatefulSetSemanticRevisionComparison', 'StorageCapacityScoring', 'StorageNamespaceIndex', 'StorageVersionAPI',
  'StorageVersionHash', 'StorageVersionMigrator', 'StrictIPCIDRValidation',
  'StructuredAuthenticationConfigurationEgressSelector', 'StructuredAuthenticationConfigurationJWKSMetrics',
  'TaintTolerationComparisonOperators', 'TokenRequestServiceAccountUIDValidation', 'TopologyAwareWorkloadScheduling',
  'TopologyManagerPolicyAlphaOptions', 'TopologyManagerPolicyBetaOptions', 'TranslateStreamCloseWebsocketRequests',
  'UnauthenticatedHTTP2DOSMitigation', 'UnknownVersionInteroperabilityProxy', 'UnlockWhileProcessingFIFO',
  'UserNamespacesHostNetworkSupport', 'VolumeBindMountOptions', 'VolumeLimitScaling', 'WatchList', 'WatchListClient',
  'WatchListCompression', 'WebhookRoundTripLoadBalancing', 'WindowsCPUAndMemoryAffinity',
  'WindowsGracefulNodeShutdown', 'WindowsHostNetwork', 'WorkloadWithJob',
])

// biome-ignore format: a table of names
const gatesLockedToTrue: ReadonlySet<string> = new Set([
  'AggregatedDiscoveryRemoveBetaType', 'CPUManagerPolicyOptions', 'CRDValidationRatcheting',
  'CSIServiceAccountTokenSecrets', 'CustomResourceFieldSelectors', 'DRAAdminAccess', 'DRAExtendedResource',
  'DRAPrioritizedList', 'DRAResourceClaimDeviceStatus', 'DeclarativeValidation', 'DisableAllocatorDualWrite',
  'DisableCPUQuotaWithExclusiveCPUs', 'DisableNodeKubeProxyVersion', 'DynamicResourceAllocation', 'ExecProbeTimeout',
  'ExternalServiceAccountTokenSigner', 'HPAConfigurableTolerance', 'HostnameOverride', 'ImageMaximumGCAge',
  'ImageVolume', 'InOrderInformers', 'InPlacePodVerticalScaling', 'InPlacePodVerticalScalingInitContainers',
  'JobManagedBy', 'KubeletCgroupDriverFromCRI', 'KubeletFineGrainedAuthz', 'KubeletPSI',
  'KubeletPodResourcesDynamicResources', 'KubeletPodResourcesGet', 'KubeletTracing', 'MatchLabelKeysInPodAffinity',
  'MultiCIDRServiceAllocator', 'MutableCSINodeAllocatableCount', 'NFTablesProxyMode', 'NodeDeclaredFeatures',
  'NodeInclusionPolicyInPodTopologySpread', 'NodeLogQuery', 'NodeSwap', 'PLEGOnDemandRelist',
  'PodObservedGenerationTracking', 'PodReadyToStartContainersCondition', 'PodSchedulingReadiness',
  'PreferSameTrafficDistribution', 'ProcMountType', 'RecoverVolumeExpansionFailure', 'RecursiveReadOnlyMounts',
  'RelaxedEnvironmentVariableValidation', 'RelaxedServiceNameValidation', 'SELinuxChangePolicy',
  'SELinuxMountReadWriteOncePod', 'SeparateTaintEvictionController', 'ServiceAccountTokenJTI',
  'ServiceAccountTokenNodeBinding', 'ServiceAccountTokenNodeBindingValidation', 'ServiceAccountTokenPodNodeInfo',
  'SupplementalGroupsPolicy', 'TopologyManagerPolicyOptions', 'UserNamespacesSupport', 'VolumeAttributesClass',
  'WatchCacheInitializationPostStartHook', 'WinDSR', 'WinOverlay',
])

// biome-ignore format: a table of names
const gatesLockedToFalse: ReadonlySet<string> = new Set([
  'AllowOverwriteTerminationGracePeriodSeconds', 'DeclarativeValidationTakeover', 'GitRepoVolumeDriver',
  'SeparateCacheWatchRPC',
])

/** Returns kube-proxy 1.37's error message for each gate that is unknown or locked to the other value. */
export function featureGateErrors(gates: Readonly<Record<string, unknown>>): readonly string[] {
  const errors: string[] = []
  for (const [name, value] of Object.entries(gates)) {
    if (settableGates.has(name)) continue
    const isLocked = gatesLockedToTrue.has(name) || gatesLockedToFalse.has(name)
    const lockedValue = gatesLockedToTrue.has(name)
    if (!isLocked) errors.push(`unrecognized feature gate: ${name}`)
    else if (Boolean(value) !== lockedValue)
      errors.push(`cannot set feature gate ${name} to ${value}, feature is locked to ${lockedValue}`)
  }
  return errors
}
