# Values have the same names as in the ingress-nginx chart, so an existing values file carries over.
# A comment that starts with `--` declares a value. `pnpm run docs` turns these into docs/reference/helm-values.md and
# files/known-values.yaml, and the install notes name every value that is set but not declared.

# -- Fail the install if a value would be ignored, instead of naming it in the notes.
strictValues: false
# -- Name, or name prefix, of the release's objects.
fullnameOverride: ""
# -- Replaces the chart name in object names and in the `app.kubernetes.io/name` label.
nameOverride: ""
# -- Sets only the `app.kubernetes.io/name` label. Without it, an installed release keeps the label that it has.
nameLabelOverride: ""
# -- Namespace of the objects. Empty means the release's.
namespaceOverride: ""
# -- Extra labels on all objects.
commonLabels: {}
# -- Old revisions kept for rollbacks.
revisionHistoryLimit: 10
# -- Image pull Secrets, as a list of `name` entries.
imagePullSecrets: []
# -- TCP services, as a map from port to `namespace/service:port[:PROXY][:PROXY]`.
tcp: {}
# -- UDP services, as a map from port to `namespace/service:port`.
udp: {}
# -- Prefix for the port names of `tcp` and `udp` services.
portNamePrefix: ""
# -- Base64-encoded Diffie-Hellman parameters. Creates a Secret and sets `ssl-dh-param`.
dhParam: ""

global:
  image:
    # -- Registry of the controller image. `registry.k8s.io` is replaced by the default.
    registry: registry.example.org

controller:
  # -- Suffix of the controller's object names.
  name: controller
  # -- Container name.
  containerName: controller
  # -- `Deployment`, `DaemonSet` or `Both`.
  kind: Deployment
  image:
    # -- Replaces `global.image.registry`.
    registry: ""
    # -- Image path in the registry. ingress-nginx's own is replaced by the default, together with its tag and digest.
    image: kubewire/ingress-ts
    # -- Replaces both `registry` and `image`.
    repository: ""
    # -- Image tag. Empty means the chart's `appVersion`.
    tag: ""
    # -- Image digest.
    digest: ""
    # -- Image pull policy.
    pullPolicy: IfNotPresent
    # -- Refuse to start the container as root.
    runAsNonRoot: true
    # -- User ID of the container.
    runAsUser: 33
    # -- Group ID of the container.
    runAsGroup: 33
    # -- Let processes gain privileges.
    allowPrivilegeEscalation: false
    # -- Mount the image read-only.
    readOnlyRootFilesystem: true
    # -- Seccomp profile of the container.
    seccompProfile:
      type: RuntimeDefault

  # -- Keys of the controller's ConfigMap. Templates are expanded.
  config: {}
  # -- Annotations of the controller's ConfigMap.
  configAnnotations: {}
  # -- Namespace of the controller's ConfigMap.
  configMapNamespace: ""
  # -- Headers added to requests to backends.
  proxySetHeaders: {}
  # -- Headers added to responses.
  addHeaders: {}
  # -- Allow snippet annotations; they also need `annotations-risk-level: Critical` in `config`. Anyone who can write an Ingress can then read the controller's Secrets.
  allowSnippetAnnotations: false
  # -- Validate annotation values.
  enableAnnotationValidations: true
  # -- A host belongs to the namespace that claimed it first. Other namespaces need its `kubewire/share-hosts-with` annotation.
  hostOwnership: false
  # -- Follow the zone hints of EndpointSlices.
  enableTopologyAwareRouting: false
  extension:
    # -- ConfigMap with an ES module for `--extension`, which replaces ingress-nginx's `customTemplate`.
    configMapName: ""
    # -- Key of the module in that ConfigMap.
    configMapKey: extension.mjs
  coreRuleSet:
    # -- ConfigMap with a `.tar.gz` release of the OWASP core rule set, and optionally a `crs-setup.conf`. It replaces the image's version 3.3.
    configMapName: ""
  tcp:
    # -- Namespace of the TCP services ConfigMap.
    configMapNamespace: ""
    # -- Annotations of the TCP services ConfigMap.
    annotations: {}
  udp:
    # -- Namespace of the UDP services ConfigMap.
    configMapNamespace: ""
    # -- Annotations of the UDP services ConfigMap.
    annotations: {}

  ingressClassResource:
    # -- Create the IngressClass.
    enabled: true
    # -- IngressClass name.
    name: nginx
    # -- Make it the cluster's default IngressClass.
    default: false
    # -- IngressClass annotations.
    annotations: {}
    # -- The `spec.controller` of the IngressClasses to serve.
    controllerValue: k8s.io/ingress-nginx
    # -- Names of further IngressClasses for the same controller.
    aliases: []
    # -- The `spec.parameters` of the IngressClass.
    parameters: {}
  # -- Value of the `kubernetes.io/ingress.class` annotation to serve.
  ingressClass: nginx
  # -- Also match IngressClasses by name.
  ingressClassByName: false
  # -- Serve Ingresses that have no class.
  watchIngressWithoutClass: false
  scope:
    # -- Watch one namespace only.
    enabled: false
    # -- The namespace to watch. Empty means the release's.
    namespace: ""
    # -- Label selector for the namespaces to watch, if `scope.enabled` is off.
    namespaceSelector: ""
  publishService:
    # -- Write the Service's address into the status of Ingresses.
    enabled: true
    # -- Publish another Service, as `namespace/name`.
    pathOverride: ""
  # -- With `hostNetwork`, publish the nodes' internal addresses.
  reportNodeInternalIp: false
  # -- Run without a leader election.
  disableLeaderElection: false
  # -- Name of the Lease. Empty means the release's full name with `-leader`.
  electionID: ""
  # -- Duration of the Lease.
  electionTTL: ""
  # -- Path of the health endpoint.
  healthCheckPath: /healthz
  # -- Address that the health endpoint binds to.
  healthCheckHost: ""

  # -- Annotations of the Deployment or DaemonSet.
  annotations: {}
  # -- Number of Pods, unless autoscaling is enabled. Unset means 2, or 1 with host ports, a PersistentVolumeClaim or required anti-affinity.
  replicaCount: null
  # -- Extra labels on this component's objects.
  labels: {}
  # -- Update strategy of the workload.
  updateStrategy: {}
  # -- Time a new Pod must be Ready before the rollout continues.
  minReadySeconds: 0
  # -- Pods that the PodDisruptionBudget keeps. There is no budget if only one Pod may be running.
  minAvailable: 1
  # -- Pods that the PodDisruptionBudget lets go. Replaces `minAvailable`.
  maxUnavailable: ""
  # -- Whether the PodDisruptionBudget protects Pods that are not Ready.
  unhealthyPodEvictionPolicy: ""
  # -- Pod priority class.
  priorityClassName: ""
  # -- Pod runtime class.
  runtimeClassName: ""
  # -- Pod annotations.
  podAnnotations: {}
  # -- Extra Pod labels.
  podLabels: {}
  # -- Labels that a node must have.
  nodeSelector:
    kubernetes.io/os: linux
  # -- Pod tolerations.
  tolerations: []
  # -- Container requests and limits.
  resources:
    requests:
      cpu: 100m
      memory: 160Mi
  # -- Pod affinity. Templates are expanded.
  affinity: {}
  # -- Pod topology spread constraints. Templates are expanded.
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          app.kubernetes.io/instance: "{{ .Release.Name }}"
          app.kubernetes.io/component: controller
  # -- Pod security context.
  podSecurityContext:
    fsGroup: 33
  # -- Replaces the container security context that the `image` values make.
  containerSecurityContext: {}
  # -- Extra flags, as a map from name to value.
  extraArgs: {}
  # -- Extra environment variables.
  extraEnvs: []
  # -- Extra Pod volumes.
  extraVolumes: []
  # -- Extra container volume mounts.
  extraVolumeMounts: []
  networkPolicy:
    # -- Create a NetworkPolicy that admits only this component's ports, and allows all egress.
    enabled: false
    # -- Leave egress out of this policy, so that only your own policies decide about it.
    ingressOnly: false
  autoscaling:
    # -- Create a HorizontalPodAutoscaler.
    enabled: false
    # -- HorizontalPodAutoscaler annotations.
    annotations: {}
    # -- Fewest Pods.
    minReplicas: 1
    # -- Most Pods.
    maxReplicas: 11
    # -- Target CPU use, in percent of the request.
    targetCPUUtilizationPercentage: 50
    # -- Target memory use, in percent of the request.
    targetMemoryUtilizationPercentage: 50
    # -- Scaling policies.
    behavior: {}
  # -- Extra metrics for the HorizontalPodAutoscaler.
  autoscalingTemplate: []
  # -- Time after which a stalled rollout counts as failed. 0 means the Kubernetes default.
  progressDeadlineSeconds: 0
  # -- Time a Pod gets to finish its requests.
  terminationGracePeriodSeconds: 300
  # -- Container ports by name.
  containerPort:
    http: 80
    https: 443
  # -- Use the node's network namespace.
  hostNetwork: false
  hostPort:
    # -- Expose the container ports on the node.
    enabled: false
    # -- Host ports by container port name.
    ports:
      http: 80
      https: 443
  # -- Pod hostname.
  hostname: null
  # -- Extra entries for `/etc/hosts`. Templates are expanded.
  hostAliases: []
  # -- Pod DNS policy.
  dnsPolicy: ClusterFirst
  # -- Pod DNS configuration.
  dnsConfig: {}
  # -- Let the Pod's containers see each other's processes.
  shareProcessNamespace: false
  # -- Pod sysctls, as a map from name to value. With `hostNetwork`, Kubernetes forbids `net.*`, so those are omitted.
  sysctls:
    net.ipv4.ip_unprivileged_port_start: "80"
  # -- Container lifecycle hooks.
  lifecycle:
    preStop:
      exec:
        command:
          - /wait-shutdown
  # -- Startup probe.
  startupProbe: {}
  # -- Liveness probe.
  livenessProbe:
    httpGet:
      path: /healthz
      port: 10254
      scheme: HTTP
    initialDelaySeconds: 10
    periodSeconds: 10
    timeoutSeconds: 1
    successThreshold: 1
    failureThreshold: 5
  # -- Readiness probe.
  readinessProbe:
    httpGet:
      path: /healthz
      port: 10254
      scheme: HTTP
    initialDelaySeconds: 10
    periodSeconds: 10
    timeoutSeconds: 1
    successThreshold: 1
    failureThreshold: 3
  # -- Container resize policy.
  resizePolicy: []
  # -- Sidecar containers.
  extraContainers: []
  # -- Init containers. Templates are expanded.
  extraInitContainers: []

  # -- Not supported. Use `controller.extension`.
  customTemplate:
    configMapName: ""
    configMapKey: ""
  # -- Not supported. Use `controller.autoscaling`.
  keda:
    enabled: false
  # -- Not supported. Add modules to the image.
  extraModules: []
  # -- Not supported. Mount the databases at `/etc/ingress-controller/geoip`.
  maxmindLicenseKey: ""

  service:
    # -- Create the controller's Services.
    enabled: true
    external:
      # -- Create the external Service.
      enabled: true
      # -- Extra labels on the external Service only.
      labels: {}
    # -- Annotations of the external Service. Templates are expanded.
    annotations: {}
    # -- Extra labels on both Services.
    labels: {}
    # -- Service type.
    type: LoadBalancer
    # -- Fixed ClusterIP.
    clusterIP: ""
    # -- Fixed ClusterIPs, one for each IP family.
    clusterIPs: []
    # -- External IPs of the Service.
    externalIPs: []
    # -- Requested load balancer address.
    loadBalancerIP: ""
    # -- CIDRs that may reach the load balancer.
    loadBalancerSourceRanges: []
    # -- Load balancer implementation.
    loadBalancerClass: ""
    # -- `Local` preserves client addresses; `Cluster` uses every node.
    externalTrafficPolicy: ""
    # -- `ClientIP` or `None`.
    sessionAffinity: ""
    # -- Fixed health check port for `externalTrafficPolicy: Local`.
    healthCheckNodePort: ""
    # -- Endpoint preference, such as `PreferClose`.
    trafficDistribution: ""
    # -- `SingleStack`, `PreferDualStack` or `RequireDualStack`.
    ipFamilyPolicy: SingleStack
    # -- IP families of the Service.
    ipFamilies:
      - IPv4
    # -- Set to `false` for a load balancer that needs no node ports.
    allocateLoadBalancerNodePorts: null
    # -- Expose the HTTP port.
    enableHttp: true
    # -- Expose the HTTPS port.
    enableHttps: true
    ports:
      # -- Service port for HTTP.
      http: 80
      # -- Service port for HTTPS.
      https: 443
    targetPorts:
      # -- Container port for HTTP.
      http: http
      # -- Container port for HTTPS.
      https: https
    # -- Set `appProtocol` on the ports.
    appProtocol: true
    nodePorts:
      # -- Fixed node port for HTTP.
      http: ""
      # -- Fixed node port for HTTPS.
      https: ""
      # -- Fixed node ports for the `tcp` services, by port.
      tcp: {}
      # -- Fixed node ports for the `udp` services, by port.
      udp: {}
    internal:
      # -- Create a second Service, for an internal load balancer.
      enabled: false
      # -- Annotations of the internal Service. Templates are expanded.
      annotations: {}
      # -- Extra labels on the internal Service only.
      labels: {}
      # -- Service type. Empty means that of the external Service.
      type: ""
      # -- Replaces the external Service's `http` and `https` ports.
      ports: {}
      # -- Replaces the external Service's `http` and `https` target ports.
      targetPorts: {}
      # -- Expose the HTTP port. Unset follows the external Service.
      enableHttp: null
      # -- Expose the HTTPS port. Unset follows the external Service.
      enableHttps: null
      # -- Set `appProtocol` on the ports. Unset follows the external Service.
      appProtocol: null
      # -- Fixed ClusterIP.
      clusterIP: ""
      # -- Fixed ClusterIPs, one for each IP family.
      clusterIPs: []
      # -- External IPs of the Service.
      externalIPs: []
      # -- Requested load balancer address.
      loadBalancerIP: ""
      # -- CIDRs that may reach the load balancer.
      loadBalancerSourceRanges: []
      # -- Load balancer implementation.
      loadBalancerClass: ""
      # -- `Local` preserves client addresses; `Cluster` uses every node.
      externalTrafficPolicy: ""
      # -- `ClientIP` or `None`.
      sessionAffinity: ""
      # -- Fixed health check port for `externalTrafficPolicy: Local`.
      healthCheckNodePort: ""
      # -- Endpoint preference, such as `PreferClose`.
      trafficDistribution: ""
      # -- `SingleStack`, `PreferDualStack` or `RequireDualStack`.
      ipFamilyPolicy: ""
      # -- IP families of the Service.
      ipFamilies: []
      # -- Set to `false` for a load balancer that needs no node ports.
      allocateLoadBalancerNodePorts: null
      nodePorts:
        # -- Fixed node port for HTTP.
        http: ""
        # -- Fixed node port for HTTPS.
        https: ""
        # -- Fixed node ports for the `tcp` services, by port.
        tcp: {}
        # -- Fixed node ports for the `udp` services, by port.
        udp: {}

  admissionWebhooks:
    # -- Validate Ingresses when they are created or updated.
    enabled: true
    # -- `Fail` or `Ignore` when the webhook is unreachable.
    failurePolicy: Fail
    # -- Time that the API server waits for the webhook.
    timeoutSeconds: 10
    # -- Container port of the webhook.
    port: 8443
    # -- Path of the certificate in the container.
    certificate: /usr/local/certificates/cert
    # -- Path of the private key in the container.
    key: /usr/local/certificates/key
    # -- Annotations of the ValidatingWebhookConfiguration and the certificate Jobs.
    annotations: {}
    # -- Extra labels of the ValidatingWebhookConfiguration.
    labels: {}
    # -- Namespaces whose Ingresses are validated.
    namespaceSelector: {}
    # -- Labels of the Ingresses that are validated.
    objectSelector: {}
    # -- Extra environment variables of the certificate Jobs.
    extraEnvs: []
    createSecretJob:
      # -- Requests and limits of the Job that creates the certificate.
      resources: {}
      # -- Replaces its container security context.
      securityContext: {}
    patchWebhookJob:
      # -- Requests and limits of the Job that makes the webhook trust it.
      resources: {}
      # -- Replaces its container security context.
      securityContext: {}
    patch:
      # -- Extra labels of the certificate Jobs.
      labels: {}
      # -- Annotations of their Pods.
      podAnnotations: {}
      # -- Labels that their node must have. Empty means the controller's.
      nodeSelector: {}
      # -- Their tolerations. Empty means the controller's.
      tolerations: []
      # -- Their priority class. Empty means the controller's.
      priorityClassName: ""
      # -- Their runtime class. Empty means the controller's.
      runtimeClassName: ""
      rbac:
        # -- Create their roles and bindings.
        create: true
      networkPolicy:
        # -- Create a NetworkPolicy that allows them egress. `controller.networkPolicy.enabled` does so too.
        enabled: false
    certManager:
      # -- Get the certificate from cert-manager. Otherwise Helm generates one that is valid for ten years and keeps it on
      # upgrades; under `helm template` and Argo CD, two hook Jobs with the controller's image create one.
      enabled: false
      # -- Issuer of the certificate. Empty creates a self-signed Issuer.
      issuerRef: {}
      admissionCert:
        # -- Lifetime of the certificate. Empty means ten years, or cert-manager's default with `issuerRef`.
        duration: ""
        # -- CertificateRequests to keep. 0 means cert-manager's default.
        revisionHistoryLimit: 0
    service:
      # -- Service annotations.
      annotations: {}
      # -- Service type.
      type: ClusterIP
      # -- Service port.
      servicePort: 443
      # -- Fixed ClusterIP.
      clusterIP: ""
      # -- Fixed ClusterIPs, one for each IP family.
      clusterIPs: []
      # -- External IPs of the Service.
      externalIPs: []
      # -- Requested load balancer address.
      loadBalancerIP: ""
      # -- CIDRs that may reach the load balancer.
      loadBalancerSourceRanges: []

  metrics:
    # -- Collect request metrics and expose the metrics port.
    enabled: false
    # -- Container port of the metrics.
    port: 10254
    # -- Name of the metrics port.
    portName: metrics
    service:
      # -- Create a Service for the metrics port.
      enabled: true
      # -- Extra Service labels.
      labels: {}
      # -- Fixed node port.
      nodePort: ""
      # -- Service annotations.
      annotations: {}
      # -- Service type.
      type: ClusterIP
      # -- Service port.
      servicePort: 10254
      # -- Fixed ClusterIP.
      clusterIP: ""
      # -- Fixed ClusterIPs, one for each IP family.
      clusterIPs: []
      # -- External IPs of the Service.
      externalIPs: []
      # -- Requested load balancer address.
      loadBalancerIP: ""
      # -- CIDRs that may reach the load balancer.
      loadBalancerSourceRanges: []
      # -- `Local` preserves client addresses; `Cluster` uses every node.
      externalTrafficPolicy: ""
    serviceMonitor:
      # -- Create a ServiceMonitor.
      enabled: false
      # -- Extra ServiceMonitor labels.
      additionalLabels: {}
      # -- Namespace of the ServiceMonitor. Empty means the release's.
      namespace: ""
      # -- Scrape timeout.
      scrapeTimeout: ""
      # -- Keep a metric's own labels when they clash with target labels. Unset means `true`; ingress-nginx's default is `false`.
      honorLabels: null
      # -- Target relabeling rules.
      relabelings: []
      # -- Metric relabeling rules.
      metricRelabelings: []
      # -- ServiceMonitor annotations.
      annotations: {}
      # -- Namespaces in which to find the Service. Empty means the release's.
      namespaceSelector: {}
      # -- Scrape interval.
      scrapeInterval: 30s
      # -- Service label that gives the job name.
      jobLabel: ""
      # -- Service labels copied to the metrics.
      targetLabels: []
      # -- Most samples in a scrape. 0 means no limit.
      sampleLimit: 0
      # -- Most targets. 0 means no limit.
      targetLimit: 0
      # -- Most labels on a sample. 0 means no limit.
      labelLimit: 0
      # -- Longest label name. 0 means no limit.
      labelNameLengthLimit: 0
      # -- Longest label value. 0 means no limit.
      labelValueLengthLimit: 0
    prometheusRule:
      # -- Create a PrometheusRule.
      enabled: false
      # -- Namespace of the PrometheusRule. Empty means the release's.
      namespace: ""
      # -- Extra PrometheusRule labels.
      additionalLabels: {}
      # -- PrometheusRule annotations.
      annotations: {}
      # -- Alerting rules. Empty means those of `files/alerts.yaml`.
      rules: []

defaultBackend:
  # -- Deploy a backend for requests that match no rule, and for custom error pages.
  enabled: false
  # -- Container name, and suffix of the object names.
  name: defaultbackend
  image:
    # -- Image registry. `global.image.registry` does not apply here.
    registry: registry.k8s.io
    # -- Image path in the registry.
    image: defaultbackend-amd64
    # -- Replaces both `registry` and `image`.
    repository: ""
    # -- Image tag.
    tag: "1.5"
    # -- Image digest.
    digest: ""
    # -- Image pull policy.
    pullPolicy: IfNotPresent
    # -- Refuse to start the container as root.
    runAsNonRoot: true
    # -- User ID of the container.
    runAsUser: 65534
    # -- Group ID of the container.
    runAsGroup: 65534
    # -- Let processes gain privileges.
    allowPrivilegeEscalation: false
    # -- Mount the image read-only.
    readOnlyRootFilesystem: true
    # -- Seccomp profile of the container.
    seccompProfile:
      type: RuntimeDefault
  # -- Container port.
  port: 8080
  # -- Timing fields of the liveness probe on `/healthz`.
  livenessProbe:
    initialDelaySeconds: 30
  # -- Timing fields of the readiness probe on `/healthz`.
  readinessProbe: {}
  # -- ConfigMaps to create, for example with error pages: `name`, `labels` and `data`.
  extraConfigMaps: []
  # -- Number of Pods, unless autoscaling is enabled.
  replicaCount: 1
  # -- Extra labels on this component's objects.
  labels: {}
  # -- Update strategy of the workload.
  updateStrategy: {}
  # -- Time a new Pod must be Ready before the rollout continues.
  minReadySeconds: 0
  # -- Pods that the PodDisruptionBudget keeps. There is no budget if only one Pod may be running.
  minAvailable: 1
  # -- Pods that the PodDisruptionBudget lets go. Replaces `minAvailable`.
  maxUnavailable: ""
  # -- Whether the PodDisruptionBudget protects Pods that are not Ready.
  unhealthyPodEvictionPolicy: ""
  # -- Pod priority class.
  priorityClassName: ""
  # -- Pod runtime class.
  runtimeClassName: ""
  # -- Pod annotations.
  podAnnotations: {}
  # -- Extra Pod labels.
  podLabels: {}
  # -- Labels that a node must have.
  nodeSelector:
    kubernetes.io/os: linux
  # -- Pod tolerations.
  tolerations: []
  # -- Container requests and limits.
  resources: {}
  # -- Pod affinity. Templates are expanded.
  affinity: {}
  # -- Pod topology spread constraints. Templates are expanded.
  topologySpreadConstraints: []
  # -- Pod security context.
  podSecurityContext: {}
  # -- Replaces the container security context that the `image` values make.
  containerSecurityContext: {}
  # -- Extra flags, as a map from name to value.
  extraArgs: {}
  # -- Extra environment variables.
  extraEnvs: []
  # -- Extra Pod volumes.
  extraVolumes: []
  # -- Extra container volume mounts.
  extraVolumeMounts: []
  networkPolicy:
    # -- Create a NetworkPolicy that admits only this component's port, and allows no egress.
    enabled: false
    # -- Leave egress out of this policy, so that only your own policies decide about it.
    ingressOnly: false
  autoscaling:
    # -- Create a HorizontalPodAutoscaler.
    enabled: false
    # -- HorizontalPodAutoscaler annotations.
    annotations: {}
    # -- Fewest Pods.
    minReplicas: 1
    # -- Most Pods.
    maxReplicas: 2
    # -- Target CPU use, in percent of the request.
    targetCPUUtilizationPercentage: 50
    # -- Target memory use, in percent of the request.
    targetMemoryUtilizationPercentage: 50
    # -- Scaling policies.
    behavior: {}
  serviceAccount:
    # -- Create a ServiceAccount.
    create: false
    # -- ServiceAccount name. Empty means the Deployment's name, or `default` if none is created.
    name: ""
    # -- Mount the ServiceAccount token.
    automountServiceAccountToken: true
  service:
    # -- Service annotations.
    annotations: {}
    # -- Service type.
    type: ClusterIP
    # -- Service port.
    servicePort: 80
    # -- Fixed ClusterIP.
    clusterIP: ""
    # -- Fixed ClusterIPs, one for each IP family.
    clusterIPs: []
    # -- External IPs of the Service.
    externalIPs: []
    # -- Requested load balancer address.
    loadBalancerIP: ""
    # -- CIDRs that may reach the load balancer.
    loadBalancerSourceRanges: []

gatewayAPI:
  # -- Serve Gateway API too. Its CRDs are not part of this chart.
  enabled: false
  # -- `spec.controllerName` of the GatewayClasses to handle. Each release in a cluster needs its own.
  controllerName: kubewire/ingress-ts
  gatewayClass:
    # -- Create a GatewayClass, which `helm uninstall` keeps. Set to `false` to install before the CRDs exist.
    create: true
    # -- Name of the GatewayClass.
    name: kubewire
  # -- Gateways on the address of the Ingresses: `namespace/name`, `namespace/*` or `*`. Empty means all, or none if `serviceType` is set.
  sharedGateways: []
  # -- Give every other Gateway a Service of this type: `LoadBalancer`, `NodePort` or `ClusterIP`. Lets the controller write Services and EndpointSlices.
  serviceType: ""

rbac:
  # -- Create the roles and their bindings.
  create: true
  # -- With `controller.scope.enabled`, grant access to the watched namespace only.
  scope: false

serviceAccount:
  # -- Create a ServiceAccount.
  create: true
  # -- ServiceAccount name. Empty means the release's full name, or `default` if none is created.
  name: ""
  # -- ServiceAccount annotations.
  annotations: {}
  # -- Mount the ServiceAccount token.
  automountServiceAccountToken: true

dashboard:
  # -- Create a ConfigMap with a Grafana dashboard.
  enabled: false
  # -- Labels by which Grafana's sidecar finds the ConfigMap.
  labels:
    grafana_dashboard: "1"
