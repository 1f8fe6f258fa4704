apiVersion: v1
kind: Service
metadata: { name: tea, namespace: shop }
spec:
  type: LoadBalancer
  clusterIP: 10.96.4.4
  ports: [{ port: 80, targetPort: 8080, nodePort: 30080 }]
  loadBalancerSourceRanges: [192.0.2.0/24]
status: { loadBalancer: { ingress: [{ ip: 203.0.113.7 }] } }
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: { name: tea-1, namespace: shop, labels: { kubernetes.io/service-name: tea } }
addressType: IPv4
ports: [{ port: 8080, protocol: TCP }]
endpoints:
  - { addresses: [10.244.1.5], nodeName: node-1, conditions: { ready: true } }
  - { addresses: [10.244.2.5], nodeName: node-2, conditions: { ready: true } }
