apiVersion: v1
kind: Service
metadata: { name: tea, namespace: shop }
spec:
  clusterIP: 10.96.4.4
  externalIPs: [198.51.100.4]
  ports: [{ port: 53, targetPort: 5353, protocol: UDP }]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: tea-1, namespace: shop, labels: { kubernetes.io/service-name: tea } }
addressType: IPv4
ports: [{ port: 5353, protocol: UDP }]
endpoints:
  - { addresses: [10.244.1.5], nodeName: node-1, conditions: { ready: true } }
  - { addresses: [10.244.2.5], nodeName: node-2, conditions: { ready: true } }
