# Generated from values.yaml by `pnpm run docs`.
strictValues: true
fullnameOverride: true
nameOverride: true
nameLabelOverride: true
namespaceOverride: true
commonLabels: true
revisionHistoryLimit: true
imagePullSecrets: true
tcp: true
udp: true
portNamePrefix: true
dhParam: true
global:
  image:
    registry: true
controller:
  name: true
  containerName: true
  kind: true
  image:
    registry: true
    image: true
    repository: true
    tag: true
    digest: true
    pullPolicy: true
    runAsNonRoot: true
    runAsUser: true
    runAsGroup: true
    allowPrivilegeEscalation: true
    readOnlyRootFilesystem: true
    seccompProfile: true
  config: true
  configAnnotations: true
  configMapNamespace: true
  proxySetHeaders: true
  addHeaders: true
  allowSnippetAnnotations: true
  enableAnnotationValidations: true
  hostOwnership: true
  enableTopologyAwareRouting: true
  extension:
    configMapName: true
    configMapKey: true
  coreRuleSet:
    configMapName: true
  tcp:
    configMapNamespace: true
    annotations: true
  udp:
    configMapNamespace: true
    annotations: true
  ingressClassResource:
    enabled: true
    name: true
    default: true
    annotations: true
    controllerValue: true
    aliases: true
    parameters: true
  ingressClass: true
  ingressClassByName: true
  watchIngressWithoutClass: true
  scope:
    enabled: true
    namespace: true
    namespaceSelector: true
  publishService:
    enabled: true
    pathOverride: true
  reportNodeInternalIp: true
  disableLeaderElection: true
  electionID: true
  electionTTL: true
  healthCheckPath: true
  healthCheckHost: true
  annotations: true
  replicaCount: true
  labels: true
  updateStrategy: true
  minReadySeconds: true
  minAvailable: true
  maxUnavailable: true
  unhealthyPodEvictionPolicy: true
  priorityClassName: true
  runtimeClassName: true
  podAnnotations: true
  podLabels: true
  nodeSelector: true
  tolerations: true
  resources: true
  affinity: true
  topologySpreadConstraints: true
  podSecurityContext: true
  containerSecurityContext: true
  extraArgs: true
  extraEnvs: true
  extraVolumes: true
  extraVolumeMounts: true
  networkPolicy:
    enabled: true
    ingressOnly: true
  autoscaling:
    enabled: true
    annotations: true
    minReplicas: true
    maxReplicas: true
    targetCPUUtilizationPercentage: true
    targetMemoryUtilizationPercentage: true
    behavior: true
  autoscalingTemplate: true
  progressDeadlineSeconds: true
  terminationGracePeriodSeconds: true
  containerPort: true
  hostNetwork: true
  hostPort:
    enabled: true
    ports: true
  hostname: true
  hostAliases: true
  dnsPolicy: true
  dnsConfig: true
  shareProcessNamespace: true
  sysctls: true
  lifecycle: true
  startupProbe: true
  livenessProbe: true
  readinessProbe: true
  resizePolicy: true
  extraContainers: true
  extraInitContainers: true
  customTemplate: unsupported
  keda: unsupported
  extraModules: unsupported
  maxmindLicenseKey: unsupported
  service:
    enabled: true
    external:
      enabled: true
      labels: true
    annotations: true
    labels: true
    type: true
    clusterIP: true
    clusterIPs: true
    externalIPs: true
    loadBalancerIP: true
    loadBalancerSourceRanges: true
    loadBalancerClass: true
    externalTrafficPolicy: true
    sessionAffinity: true
    healthCheckNodePort: true
    trafficDistribution: true
    ipFamilyPolicy: true
    ipFamilies: true
    allocateLoadBalancerNodePorts: true
    enableHttp: true
    enableHttps: true
    ports:
      http: true
      https: true
    targetPorts:
      http: true
      https: true
    appProtocol: true
    nodePorts:
      http: true
      https: true
      tcp: true
      udp: true
    internal:
      enabled: true
      annotations: true
      labels: true
      type: true
      ports: true
      targetPorts: true
      enableHttp: true
      enableHttps: true
      appProtocol: true
      clusterIP: true
      clusterIPs: true
      externalIPs: true
      loadBalancerIP: true
      loadBalancerSourceRanges: true
      loadBalancerClass: true
      externalTrafficPolicy: true
      sessionAffinity: true
      healthCheckNodePort: true
      trafficDistribution: true
      ipFamilyPolicy: true
      ipFamilies: true
      allocateLoadBalancerNodePorts: true
      nodePorts:
        http: true
        https: true
        tcp: true
        udp: true
  admissionWebhooks:
    enabled: true
    failurePolicy: true
    timeoutSeconds: true
    port: true
    certificate: true
    key: true
    annotations: true
    labels: true
    namespaceSelector: true
    objectSelector: true
    extraEnvs: true
    createSecretJob:
      resources: true
      securityContext: true
    patchWebhookJob:
      resources: true
      securityContext: true
    patch:
      labels: true
      podAnnotations: true
      nodeSelector: true
      tolerations: true
      priorityClassName: true
      runtimeClassName: true
      rbac:
        create: true
      networkPolicy:
        enabled: true
    certManager:
      enabled: true
      issuerRef: true
      admissionCert:
        duration: true
        revisionHistoryLimit: true
    service:
      annotations: true
      type: true
      servicePort: true
      clusterIP: true
      clusterIPs: true
      externalIPs: true
      loadBalancerIP: true
      loadBalancerSourceRanges: true
  metrics:
    enabled: true
    port: true
    portName: true
    service:
      enabled: true
      labels: true
      nodePort: true
      annotations: true
      type: true
      servicePort: true
      clusterIP: true
      clusterIPs: true
      externalIPs: true
      loadBalancerIP: true
      loadBalancerSourceRanges: true
      externalTrafficPolicy: true
    serviceMonitor:
      enabled: true
      additionalLabels: true
      namespace: true
      scrapeTimeout: true
      honorLabels: true
      relabelings: true
      metricRelabelings: true
      annotations: true
      namespaceSelector: true
      scrapeInterval: true
      jobLabel: true
      targetLabels: true
      sampleLimit: true
      targetLimit: true
      labelLimit: true
      labelNameLengthLimit: true
      labelValueLengthLimit: true
    prometheusRule:
      enabled: true
      namespace: true
      additionalLabels: true
      annotations: true
      rules: true
defaultBackend:
  enabled: true
  name: true
  image:
    registry: true
    image: true
    repository: true
    tag: true
    digest: true
    pullPolicy: true
    runAsNonRoot: true
    runAsUser: true
    runAsGroup: true
    allowPrivilegeEscalation: true
    readOnlyRootFilesystem: true
    seccompProfile: true
  port: true
  livenessProbe: true
  readinessProbe: true
  extraConfigMaps: true
  replicaCount: true
  labels: true
  updateStrategy: true
  minReadySeconds: true
  minAvailable: true
  maxUnavailable: true
  unhealthyPodEvictionPolicy: true
  priorityClassName: true
  runtimeClassName: true
  podAnnotations: true
  podLabels: true
  nodeSelector: true
  tolerations: true
  resources: true
  affinity: true
  topologySpreadConstraints: true
  podSecurityContext: true
  containerSecurityContext: true
  extraArgs: true
  extraEnvs: true
  extraVolumes: true
  extraVolumeMounts: true
  networkPolicy:
    enabled: true
    ingressOnly: true
  autoscaling:
    enabled: true
    annotations: true
    minReplicas: true
    maxReplicas: true
    targetCPUUtilizationPercentage: true
    targetMemoryUtilizationPercentage: true
    behavior: true
  serviceAccount:
    create: true
    name: true
    automountServiceAccountToken: true
  service:
    annotations: true
    type: true
    servicePort: true
    clusterIP: true
    clusterIPs: true
    externalIPs: true
    loadBalancerIP: true
    loadBalancerSourceRanges: true
gatewayAPI:
  enabled: true
  controllerName: true
  gatewayClass:
    create: true
    name: true
  sharedGateways: true
  serviceType: true
rbac:
  create: true
  scope: true
serviceAccount:
  create: true
  name: true
  annotations: true
  automountServiceAccountToken: true
dashboard:
  enabled: true
  labels: true
