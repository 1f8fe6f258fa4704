// Object literals and client-node's classes compile as inputs, and so do options that are `undefined`.

import type { V1Deployment, V1EndpointSlice, V1Ingress, V1Pod, V1Service } from '@kubernetes/client-node'
import { lint } from '@kubewire/analysis'
import { createResolver, queryDns, type Resolver } from '@kubewire/dns-core'
import { dnsOf } from '@kubewire/dns-core/testing'
import { connectCluster } from '@kubewire/informer/connect'
import { Pods } from '@kubewire/informer/resources'
import { generateRules } from '@kubewire/iptables-gen'
import { type Pod, snapshotOf } from '@kubewire/kube-model'
import { generateNginx } from '@kubewire/nginx-gen'
import { ingressOf } from '@kubewire/nginx-gen/testing'

declare const typed: (V1Service | V1Ingress | V1Deployment | V1Pod | V1EndpointSlice)[]

snapshotOf([...typed, { kind: 'Service', spec: { ports: [{ port: 80 }] } }])
lint([...typed, { kind: 'ConfigMap', data: { a: 'b' } }])
dnsOf([...typed, { kind: 'Service', spec: {} }])
ingressOf([...typed, { kind: 'Ingress', spec: {} }])
// @ts-expect-error a name is a string
lint([{ kind: 'Service', metadata: { name: 1 } }])

declare const unset: string | undefined

generateRules(typed, { clusterCidr: unset, nodeName: unset, installed: unset })
generateNginx(typed, { ingressClass: unset, configMap: unset, resolvers: undefined })
await queryDns({ corefile: '', name: '', client: unset })
const resolver: Resolver = createResolver(typed, { corefile: unset, files: undefined })
export const responses: readonly Uint8Array<ArrayBuffer>[] = await resolver.answerBytes(new Uint8Array(), {
  address: unset,
})

await using cluster = await connectCluster()
cluster.source(Pods, { namespace: unset })

export const reasonsOf = ({ status }: Pod): readonly (string | undefined)[] =>
  status?.containerStatuses?.map(({ state, lastState }) => state?.waiting?.reason ?? lastState?.terminated?.reason) ??
  []
