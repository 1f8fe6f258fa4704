// The example files that `kubewire test --init` writes: one manifest file, and a small passing scenario each for DNS
// queries, packets and HTTP requests. When a scenario runs, placeholders such as `{{service/shop/tea}}` are replaced
// with the addresses of the named object.

/** File contents by path, relative to the scenario directory. */
export const exampleFiles: { readonly [name: string]: string } = {
  'manifests/tea.yaml': `# Example manifests. To test your own, list their directory under \`manifests\` in each scenario.
apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec:
  selector: {app: tea}
  ports: [{name: http, port: 80, targetPort: 8080}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: tea, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: tea}}
  template:
    metadata: {labels: {app: tea}}
    spec:
      containers: [{name: tea, image: registry.example.org/tea, ports: [{containerPort: 8080}]}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: front
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/rewrite-target: /$1
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http:
        paths:
          - path: /tea/(.*)
            pathType: ImplementationSpecific
            backend: {service: {name: tea, port: {name: http}}}
`,
  'names.yaml': `about: the tea Service resolves, and an unknown name does not
manifests: [manifests]
queries:
  - q: tea.shop.svc.cluster.local. A
    expect:
      rcode: NOERROR
      answer: ["tea.shop.svc.cluster.local. 5 IN A {{service/shop/tea}}"]
  - q: tee.shop.svc.cluster.local. A
    expect: {rcode: NXDOMAIN}
`,
  'packets.yaml': `about: a pod reaches every endpoint of the tea Service, only on the Service port
manifests: [manifests]
config: {nodeName: node-1, nodeIPs: [192.0.2.11], clusterCIDR: 10.244.0.0/16}
flows:
  - from: {kind: pod, ip: 10.244.0.99}
    to: {ip: "{{service/shop/tea}}", port: 80, protocol: TCP}
    expect: {dnat: ["{{endpoints/shop/tea}}"], masquerade: false}
  - from: {kind: pod, ip: 10.244.0.99}
    to: {ip: "{{service/shop/tea}}", port: 81, protocol: TCP}
    expect: {verdict: accept, dnat: []}
`,
  'requests.yaml': `about: the path under /tea/ reaches the tea Service, everything else is not found
manifests: [manifests]
requests:
  - host: shop.example.org
    path: /tea/cups?size=2
    expect: {status: 200, backend: shop/tea, upstream: {path: "/cups?size=2"}}
  - host: shop.example.org
    path: /coffee
    expect: {status: 404}
`,
}
