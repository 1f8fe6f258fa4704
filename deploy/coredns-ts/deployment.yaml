apiVersion: apps/v1
kind: Deployment
metadata:
  name: coredns-ts
  labels:
    app.kubernetes.io/name: coredns-ts
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: coredns-ts
  strategy:
    rollingUpdate:
      maxUnavailable: 1
  template:
    metadata:
      labels:
        app.kubernetes.io/name: coredns-ts
    spec:
      serviceAccountName: coredns-ts
      priorityClassName: system-cluster-critical
      # The node's resolver, and not this one.
      dnsPolicy: Default
      tolerations:
        - key: node-role.kubernetes.io/control-plane
          effect: NoSchedule
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: coredns-ts
      containers:
        - name: coredns-ts
          image: coredns-ts
          args: [-conf, /etc/coredns/Corefile]
          ports:
            - { name: dns, containerPort: 53, protocol: UDP }
            - { name: dns-tcp, containerPort: 53, protocol: TCP }
            - { name: metrics, containerPort: 9153, protocol: TCP }
          livenessProbe:
            httpGet: { path: /health, port: 8080 }
            initialDelaySeconds: 10
            failureThreshold: 5
          readinessProbe:
            httpGet: { path: /ready, port: 8181 }
          resources:
            requests: { cpu: 100m, memory: 112Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            capabilities:
              add: [NET_BIND_SERVICE]
              drop: [ALL]
          volumeMounts:
            - { name: config, mountPath: /etc/coredns, readOnly: true }
      securityContext:
        seccompProfile: { type: RuntimeDefault }
        # Lets a process without root listen on port 53.
        sysctls:
          - { name: net.ipv4.ip_unprivileged_port_start, value: "53" }
      volumes:
        - name: config
          configMap:
            name: coredns-ts
