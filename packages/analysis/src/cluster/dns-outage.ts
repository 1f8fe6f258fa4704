// Finds reasons why the queries of Pods do not reach the cluster zone, although the Corefile has no error.

import type { ServerPlan } from '@kubewire/dns-core/corefile'
import { type KubeObject, type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import type { Input } from '../input/input.ts'
import { type ClusterCorefile, planCorefile } from './corefile.ts'
import type { Doubt } from './doubt.ts'
import { invalidField } from './doubt-reason.ts'

interface Workload extends KubeObject {
  readonly spec?: { readonly replicas?: number }
}

interface DnsPodSpec {
  readonly volumes?: readonly ({ readonly configMap?: { readonly name?: string; readonly items?: unknown } } | null)[]
  readonly containers?: readonly {
    readonly args?: readonly string[]
    readonly ports?: readonly { readonly containerPort?: number; readonly protocol?: string }[]
  }[]
}

const podSpecOf = (workload: KubeObject): DnsPodSpec => podTemplateOf(workload)?.spec ?? {}

const containersOf = (workload: KubeObject) => podSpecOf(workload).containers ?? []

const volumeOf = (workload: KubeObject, name: string) =>
  [podSpecOf(workload).volumes].flat().find((volume) => volume?.configMap?.name === name)?.configMap

const causeAt = (object: ObjectRef, field: string) => ({ object, field, reason: invalidField(field) })

/** The result is a doubt, not a failure, because a server that is not in the input may answer instead. */
export function findDnsOutage(input: Input, { corefile, source }: ClusterCorefile): Doubt | undefined {
  const name = source?.name ?? 'coredns'
  const servers: readonly Workload[] = input.objects.filter(
    (one) => one.metadata?.namespace === 'kube-system' && volumeOf(one, name),
  )
  const [first] = servers
  if (first && servers.every(({ spec }) => spec?.replicas === 0)) {
    const object = refOf(first)
    return { what: `${printRef(object)} has no replicas`, fix: 'scale it up', ...causeAt(object, 'spec.replicas') }
  }
  if (source === undefined) return missingKeyDoubt(input, servers)

  const { value: plans, failure } = planCorefile(corefile)
  const blocks = plans.filter(({ facts }) => facts.directives.includes('kubernetes'))
  if (failure !== undefined || blocks.length === 0) return undefined
  const cause = causeAt(source, 'data.Corefile')
  const exposed = blocks.filter((block) => !isLoopbackOnly(block))
  if (exposed.length === 0)
    return { ...cause, what: 'CoreDNS serves the cluster zone only on loopback', fix: 'remove bind' }
  // A block without a port takes it from a flag.
  if (!/:\d+[\s,]/.test(corefile.text.match(/^.*\{\s*$/gm)?.join('\n') ?? '')) return undefined
  const ports = targetPorts(input, servers)
  if (ports.length === 0 || exposed.some(({ facts }) => facts.keys.some(({ port }) => ports.includes(port))))
    return undefined
  return {
    ...cause,
    what: `CoreDNS does not serve the cluster zone on port ${ports.join(' or ')}`,
    fix: "make the server block's port the targetPort of Service kube-system/kube-dns",
  }
}

function isLoopbackOnly({ bind }: ServerPlan): boolean {
  return bind.length > 0 && bind.every((address) => /^(?:127\.|::1$|lo$)/.test(address))
}

/** Returns the ports on which queries may arrive, or none if the input does not show them. */
function targetPorts({ snapshot }: Input, servers: readonly Workload[]): readonly number[] {
  const { ports = [] } = snapshot.services.get('kube-dns', 'kube-system')?.spec ?? {}
  const servicePort = ports.find(({ port, protocol }) => port === 53 && protocol === 'UDP')
  const target = servicePort?.targetPort || servicePort?.port
  if (typeof target === 'number') return [target]
  const declared = servers.flatMap(containersOf).flatMap((container) => container.ports ?? [])
  return [...new Set(declared.filter(({ protocol }) => protocol === 'UDP').flatMap((one) => one.containerPort ?? []))]
}

function missingKeyDoubt({ snapshot }: Input, servers: readonly Workload[]): Doubt | undefined {
  const configMap = snapshot.configMaps.get('coredns', 'kube-system')
  const needsKey = (server: Workload): boolean =>
    !volumeOf(server, 'coredns')?.items &&
    containersOf(server).some(({ args }) => String(args).includes('/etc/coredns/Corefile'))
  if (configMap === undefined || !servers.some(needsKey)) return undefined
  const object = refOf(configMap, 'ConfigMap')
  return { what: `${printRef(object)} has no key Corefile`, fix: 'add the key', ...causeAt(object, 'data') }
}
