# An OpenTelemetry Collector that logs every span.
apiVersion: v1
kind: Pod
metadata: { name: collector, labels: { app: collector } }
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: collector
      image: registry.test/collector:1
      args:
        - |
          --config=yaml:
          receivers: { otlp: { protocols: { grpc: { endpoint: "0.0.0.0:4317" } } } }
          exporters: { debug: { verbosity: detailed, sampling_initial: 1000 } }
          service: { pipelines: { traces: { receivers: [otlp], exporters: [debug] } } }
      readinessProbe: { tcpSocket: { port: 4317 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: collector }
spec: { selector: { app: collector }, ports: [{ port: 4317 }] }
