scenario: rejected-ingress-closes-its-guarded-host
about: A rejected Ingress whose server-snippet restricts access closes its host, and no other.
deviation: ingress-nginx drops the Ingress with its snippet, so the other Ingress of the host serves /metrics.
configMap: {allow-snippet-annotations: 'true', annotations-risk-level: Critical}
backends:
- {name: web, address: 10.244.1.5, port: 8080}
cluster:
- {apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx}, spec: {controller: k8s.io/ingress-nginx}}
- {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {type: ClusterIP, clusterIP: 10.96.0.29, ports: [{name: http, port: 80, targetPort: 8080, protocol: TCP}]}
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: web-a, namespace: shop, labels: {kubernetes.io/service-name: web}}
  addressType: IPv4
  ports: [{name: http, port: 8080, protocol: TCP}]
  endpoints: [{addresses: [10.244.1.5], conditions: {ready: true}}]
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: open, namespace: shop}
  spec:
    ingressClassName: nginx
    rules:
    - {host: one.example, http: &root {paths: [{path: /, pathType: Prefix, backend: &web {service: {name: web, port: {number: 80}}}}]}}
    - {host: two.example, http: *root}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata:
    name: admin
    namespace: shop
    annotations:
      nginx.ingress.kubernetes.io/server-snippet: 'location /metrics { deny all; }'
      nginx.ingress.kubernetes.io/limit-rps: many
  spec:
    ingressClassName: nginx
    rules:
    - {host: one.example, http: {paths: [{path: /admin, pathType: Prefix, backend: *web}]}}
requests:
- {host: one.example, path: /metrics, expect: {status: 503}}
- {host: one.example, path: /admin, expect: {status: 503}}
- {host: two.example, path: /metrics, expect: {status: 200, backend: web}}
