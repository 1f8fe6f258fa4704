apiVersion: v1
kind: Service
metadata: { name: tea, namespace: shop }
spec:
  type: NodePort
  clusterIP: 10.96.4.4
  ports: [{ port: 80, targetPort: 8080, nodePort: 30080 }]
