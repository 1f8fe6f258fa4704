apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: { name: kubewire }
spec: { controllerName: kubewire/ingress-ts }
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: edge, namespace: shop }
spec:
  gatewayClassName: kubewire
  listeners: [{ name: http, protocol: HTTP, port: 80 }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: front, namespace: shop }
spec:
  parentRefs: [{ name: edge }]
  hostnames: [shop.example.org]
  rules:
    - matches: [{ path: { type: PathPrefix, value: /api }, headers: [{ name: x-version, value: "2" }] }]
      backendRefs: [{ name: coffee, port: 80 }]
    - backendRefs: [{ name: tea, port: 80, weight: 9 }, { name: coffee, port: 80, weight: 1 }]
