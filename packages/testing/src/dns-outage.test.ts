import { diff } from '@kubewire/analysis'
import { expect, it } from 'vitest'
import { assertThat, loadCluster } from './index.ts'

const manifests = `
apiVersion: v1
kind: ConfigMap
metadata: {name: coredns, namespace: kube-system}
data:
  Corefile: |
    .:53 {
      errors
      kubernetes cluster.local
    }
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: coredns, namespace: kube-system}
spec:
  replicas: 2
  selector: {matchLabels: {k8s-app: kube-dns}}
  template:
    metadata: {labels: {k8s-app: kube-dns}}
    spec:
      containers: [{name: dns, image: coredns, args: [-conf, /etc/coredns/Corefile], ports: [{containerPort: 53, protocol: UDP}]}]
      volumes: [{name: config, configMap: {name: coredns}}]
---
{apiVersion: v1, kind: Pod, metadata: {name: api, labels: {app: api}}, spec: {containers: [{name: api, image: api}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: api}, spec: {selector: {app: api}, ports: [{port: 80}]}}
`
const kubeDns = (targetPort) => `---
apiVersion: v1
kind: Service
metadata: {name: kube-dns, namespace: kube-system}
spec: {ports: [{port: 53, protocol: UDP, targetPort: ${targetPort}}]}
`
const moved = manifests.replace('.:53', '.:5353')
const query = 'api.default.svc.cluster.local. A'
const cutBy = ({ input }) => diff(loadCluster(manifests).input, input).cut

it.each([
  ["another port than the container's", moved, /on port 53/],
  ["another port than the Service's", manifests + kubeDns(1053), /on port 1053/],
  ['a loopback address', manifests.replace('errors', 'bind 127.0.0.1 ::1'), /only on loopback/],
  ['no replicas', manifests.replace('replicas: 2', 'replicas: 0'), /has no replicas/],
  ['a misspelt key', manifests.replace('Corefile:', 'corefile:'), /has no key Corefile/],
])('CoreDNS with %s passes no assertion, and cuts Service names', async (_, text, reason) => {
  const cluster = loadCluster(text)
  await expect(assertThat(cluster).toAnswer(query, 'svc/api')).rejects.toThrow(reason)
  await expect(assertThat(cluster).toReach('pod/api', 'api:80')).rejects.toThrow(reason)
  await expect(assertThat(cluster).not.toReach('pod/api', 'api:80')).rejects.toThrow(reason)
  expect(JSON.stringify(cutBy(cluster))).toMatch(reason)
})

it.each([
  ["the container's port", moved.replace('containerPort: 53', 'containerPort: 5353')],
  ["the Service's target port", moved + kubeDns(5353)],
  ['no known target port', moved.replace('{containerPort: 53, protocol: UDP}', '')],
  ['a port from its flags', manifests.replace('.:53', '.') + kubeDns(1053)],
  ['the wildcard address', manifests.replace('errors', 'bind 0.0.0.0')],
  ['one replica', manifests.replace('replicas: 2', 'replicas: 1')],
  ['a key that -conf names', manifests.replaceAll('Corefile', 'corefile')],
])('CoreDNS with %s resolves Service names', async (_, text) => {
  const cluster = loadCluster(text)
  await assertThat(cluster).toAnswer(query, 'svc/api')
  await assertThat(cluster).toReach('pod/api', 'api:80')
  expect(cutBy(cluster)).toEqual([])
})
