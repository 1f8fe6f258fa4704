# Values have the same names as in the CoreDNS chart, so an existing values file carries over.
# A comment that starts with `--` declares a value. `pnpm run docs` turns these into docs/reference/helm-values.md and
# files/known-values.yaml, and the install notes name every value that is set but not declared.

# -- Fail the install if a value would be ignored, instead of naming it in the notes.
strictValues: false
# -- Name, or name prefix, of the release's objects.
fullnameOverride: ""
# -- Replaces the chart name in object names.
nameOverride: ""

image:
  # -- Image repository. CoreDNS's own is replaced by the default, together with its tag.
  repository: registry.example.org/kubewire/coredns-ts
  # -- Image tag. Empty means the chart's `appVersion`.
  tag: ""
  # -- Image pull policy.
  pullPolicy: IfNotPresent
  # -- Image pull Secrets, as a list of `name` entries.
  pullSecrets: []

# -- Server blocks of the Corefile: `zones` (`zone`, `scheme`, `use_tcp`), `port`, `plugins` (`name`, `parameters`,
# `configBlock`), and optionally `servicePort`, `nodePort` and `hostPort`.
servers:
  - zones:
      - zone: .
        use_tcp: true
    port: 53
    plugins:
      - name: errors
      - name: health
        configBlock: lameduck 10s
      - name: ready
      - name: kubernetes
        parameters: cluster.local in-addr.arpa ip6.arpa
        configBlock: |-
          pods insecure
          fallthrough in-addr.arpa ip6.arpa
          ttl 30
      - name: prometheus
        parameters: "0.0.0.0:9153"
      - name: forward
        parameters: . /etc/resolv.conf
      - name: cache
        parameters: 30
      - name: loop
      - name: reload
      - name: loadbalance
# -- Lines above the server blocks, such as `import: { parameters: /opt/coredns/*.conf }`.
extraConfig: {}
# -- Zone files next to the Corefile: `filename` and `contents`.
zoneFiles: []
# -- An existing ConfigMap with the key `Corefile`, such as kubeadm's `coredns`. `servers` then sets only the ports.
existingConfigMap: ""
extension:
  # -- ConfigMap with an ES module for `-extension`, which defines additional plugins.
  configMapName: ""
  # -- Key of the module in that ConfigMap.
  configMapKey: extension.mjs

# -- Add the `k8s-app` and cluster service labels, and default to the priority `system-cluster-critical`.
isClusterService: true
# -- Value of the `k8s-app` label. With `kube-dns`, kubeadm's Service selects these Pods. It cannot change after the
# install.
k8sAppLabelOverride: ""
# -- Extra labels on all objects.
customLabels: {}
# -- Extra annotations on the Deployment, ConfigMap, Services and ServiceAccount.
customAnnotations: {}

# -- Number of Pods, unless `hpa.enabled` is set.
replicaCount: 2
# -- Rolling update limits of the Deployment.
rollingUpdate:
  maxUnavailable: 1
  maxSurge: "25%"
# -- Time a Pod gets to stop. Keep it above the `lameduck` duration.
terminationGracePeriodSeconds: 30
# -- Pod priority class.
priorityClassName: ""
# -- Mount the ServiceAccount token.
automountServiceAccountToken: true
# -- Pod annotations.
podAnnotations: {}
# -- Extra Pod labels.
podLabels: {}
# -- Labels that a node must have.
nodeSelector: {}
# -- Pod tolerations.
tolerations:
  - key: node-role.kubernetes.io/control-plane
    effect: NoSchedule
# -- Container requests and limits.
resources:
  requests:
    cpu: 100m
    memory: 112Mi
  limits:
    memory: 256Mi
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
# -- Pod security context. With this sysctl, port 53 also works without `NET_BIND_SERVICE`.
podSecurityContext:
  seccompProfile:
    type: RuntimeDefault
  sysctls:
    - name: net.ipv4.ip_unprivileged_port_start
      value: "53"
# -- Container security context.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  runAsNonRoot: true
  capabilities:
    add:
      - NET_BIND_SERVICE
    drop:
      - ALL
# -- `enabled`, and the timing fields of the probe on `:8080/health`.
livenessProbe:
  enabled: true
  initialDelaySeconds: 60
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 5
  successThreshold: 1
# -- `enabled`, and the timing fields of the probe on `:8181/ready`.
readinessProbe:
  enabled: true
  initialDelaySeconds: 5
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 1
  successThreshold: 1
# -- Spec of the PodDisruptionBudget. `minAvailable` replaces `maxUnavailable`; `null` creates none.
podDisruptionBudget:
  maxUnavailable: 1
# -- Init containers.
initContainers: []
# -- Sidecar containers.
extraContainers: []
# -- Extra Pod volumes.
extraVolumes: []
# -- Extra container volume mounts.
extraVolumeMounts: []
# -- Secrets to mount: `name`, `mountPath` and `defaultMode`.
extraSecrets: []
# -- Environment variables.
env: []

deployment:
  # -- Create the Deployment with its Service, ConfigMap and RBAC objects.
  enabled: true
  # -- Do not create the ConfigMap. One with the release's full name must exist.
  skipConfig: false
  # -- Deployment name. Empty means the release's full name.
  name: ""
  # -- Deployment annotations.
  annotations: {}
  # -- Replaces the Deployment's selector: a label selector or plain labels.
  selector: {}
  # -- Pod DNS policy.
  dnsPolicy: Default
  # -- Pod DNS configuration.
  dnsConfig: {}

hpa:
  # -- Create a HorizontalPodAutoscaler.
  enabled: false
  # -- Fewest Pods.
  minReplicas: 2
  # -- Most Pods.
  maxReplicas: 10
  # -- Metrics to scale on. Empty means 70% CPU utilization.
  metrics: []
  # -- Scaling policies.
  behavior: {}

# -- Not supported. Use `hpa`, or run the cluster-proportional autoscaler yourself.
autoscaler:
  enabled: false

# -- Service type.
serviceType: ClusterIP

service:
  # -- Service name. Empty means the release's full name.
  name: ""
  # -- Service annotations.
  annotations: {}
  # -- Replaces the Service's selector.
  selector: {}
  # -- Fixed ClusterIP.
  clusterIP: ""
  # -- Fixed ClusterIPs, one for each IP family.
  clusterIPs: []
  # -- Requested load balancer address.
  loadBalancerIP: ""
  # -- Load balancer implementation.
  loadBalancerClass: ""
  # -- External IPs of the Service.
  externalIPs: []
  # -- `Local` preserves client addresses; `Cluster` uses every node.
  externalTrafficPolicy: ""
  # -- `SingleStack`, `PreferDualStack` or `RequireDualStack`.
  ipFamilyPolicy: ""
  # -- Endpoint preference, such as `PreferClose`.
  trafficDistribution: ""

serviceAccount:
  # -- Create a ServiceAccount.
  create: true
  # -- ServiceAccount name. Empty means the release's full name, or `default` if none is created.
  name: ""
  # -- ServiceAccount annotations.
  annotations: {}

rbac:
  # -- Create the ClusterRole and its binding.
  create: true
  # -- Further rules of the ClusterRole, for plugins of your own that read the cluster.
  extraRules: []

k8sGateway:
  # -- Allow what the `k8s_gateway` plugin watches. Needed only with `existingConfigMap`; in `servers` it is detected.
  enabled: false

clusterRole:
  # -- Name of the ClusterRole and its binding.
  nameOverride: ""

networkPolicy:
  # -- Create a NetworkPolicy that admits only the DNS, metrics and health ports.
  enabled: false

prometheus:
  service:
    # -- Create a Service for the metrics port.
    enabled: false
    # -- Annotations of the metrics Service.
    annotations:
      prometheus.io/scrape: 'true'
      prometheus.io/port: "9153"
    # -- Replaces the metrics Service's selector.
    selector: {}
  monitor:
    # -- Create a ServiceMonitor.
    enabled: false
    # -- Extra ServiceMonitor labels.
    additionalLabels: {}
    # -- Namespace of the ServiceMonitor. Empty means the release's.
    namespace: ""
    # -- Scrape timeout.
    scrapeTimeout: ""
    # -- Keep a metric's own labels when they clash with target labels.
    honorLabels: false
    # -- Target relabeling rules.
    relabelings: []
    # -- Metric relabeling rules.
    metricRelabelings: []
    # -- Scrape interval.
    interval: ""
    # -- Scrape scheme, `http` or `https`.
    scheme: ""
    # -- TLS settings for scraping.
    tlsConfig: {}
    # -- Replaces the ServiceMonitor's selector: a label selector or plain labels.
    selector: {}

prometheusRule:
  # -- Create a PrometheusRule with the alerts of `files/alerts.yaml`.
  enabled: false
  # -- Extra PrometheusRule labels.
  additionalLabels: {}

dashboard:
  # -- Create a ConfigMap with a Grafana dashboard.
  enabled: false
  # -- Labels by which Grafana's sidecar finds the ConfigMap.
  labels:
    grafana_dashboard: "1"
