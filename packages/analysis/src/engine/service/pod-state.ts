// Reads from a Pod's `status` why it is not ready, for the messages of `explain`.

import type { KubeObject } from '@kubewire/kube-model'

interface PodStatus {
  readonly phase?: string
  readonly conditions?: readonly {
    readonly type?: string
    readonly status?: string
    readonly reason?: string
    readonly message?: string
  }[]
  readonly initContainerStatuses?: PodStatus['containerStatuses']
  readonly containerStatuses?: readonly {
    readonly name?: string
    readonly ready?: boolean
    readonly state?: {
      readonly running?: object
      readonly waiting?: { readonly reason?: string }
      readonly terminated?: { readonly reason?: string }
    }
  }[]
}

/** Describes why a Pod is not ready, in terms similar to kubectl's. */
export function describeUnreadyPod(pod: KubeObject): string {
  if (pod.metadata?.deletionTimestamp !== undefined) return 'it is terminating'
  const {
    phase = 'Pending',
    conditions = [],
    initContainerStatuses = [],
    containerStatuses = [],
  } = (pod as { status?: PodStatus }).status ?? {}
  const { name, state } = [...initContainerStatuses, ...containerStatuses].find(({ ready }) => ready !== true) ?? {}
  const reason = state?.waiting?.reason ?? state?.terminated?.reason
  if (reason !== undefined) return `container ${name} is in ${reason}`
  if (state?.running !== undefined) return `container ${name} is running, but its readiness probe does not pass`
  const failed = conditions.find(({ status }) => status === 'False')
  return [`its phase is ${phase}`, failed?.reason, failed?.message].filter(Boolean).join(': ')
}
