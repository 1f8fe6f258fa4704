apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: front
  namespace: shop
spec:
  ingressClassName: nginx
  rules:
    - host: shop.example.org
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: tea, port: { number: 80 } } }
          - path: /coffee
            pathType: Prefix
            backend: { service: { name: coffee, port: { number: 80 } } }
          - path: /status
            pathType: Exact
            backend: { service: { name: coffee, port: { number: 80 } } }
