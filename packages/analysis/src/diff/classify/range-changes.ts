// Lists the address ranges that a change adds and removes. A witness has one sample address, which reads the same for
// a /32 and for a /6.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import type { Input } from '../../input/input.ts'
import type { NetworkPolicy } from '../../policy/network-policy.ts'
import type { AccessAnswer } from '../evaluate/answer.ts'
import { objectsByName } from '../samples/workloads.ts'

type Ranges = NonNullable<AccessAnswer['sourceRanges']>

/** Describes how the ranges of two answers differ. `objects` may have decided them, and include any NetworkPolicies. */
export function describeRangeChanges(
  [before, after]: readonly [Input, Input],
  [oldAnswer, newAnswer]: readonly [AccessAnswer, AccessAnswer],
  objects: readonly ObjectRef[],
): readonly string[] {
  const oldRanges = oldAnswer.sourceRanges ?? policyRanges(before, objects)
  const newRanges = newAnswer.sourceRanges ?? policyRanges(after, objects)
  return [
    ...describeMissingRanges('now allows', newRanges.allowed, oldRanges.allowed),
    ...describeMissingRanges('no longer denies', oldRanges.denied, newRanges.denied),
    ...describeMissingRanges('previously allowed', oldRanges.allowed, newRanges.allowed),
    ...describeMissingRanges('now denies', newRanges.denied, oldRanges.denied),
  ]
}

/** Returns a phrase with those of `ranges` that `others` lacks, or no phrase if there are none. */
export function describeMissingRanges(
  verb: string,
  ranges: readonly string[],
  others: readonly string[],
): readonly string[] {
  const missing = [...new Set(ranges)].filter((range) => !others.includes(range))
  const printed = missing.map((range) => range.replace(/^[\da-f.:]+\/0\b/, 'any address ($&)'))
  return printed.length === 0 ? [] : [`${verb} ${printed.join(', ')}`]
}

function policyRanges(input: Input, objects: readonly ObjectRef[]): Ranges {
  const policies = objects.filter(({ kind }) => kind === 'NetworkPolicy')
  const allowed = policies.flatMap((ref) => {
    const policy: NetworkPolicy | undefined = objectsByName(input).get(printRef(ref))
    const { ingress = [], egress = [] } = policy?.spec ?? {}
    const rules = [
      ...ingress.map(({ from, ports }) => ({ direction: 'ingress', peers: from, ports })),
      ...egress.map(({ to, ports }) => ({ direction: 'egress', peers: to, ports })),
    ]
    return rules.flatMap(({ direction, peers = [], ports = [] }) => {
      const blocks = peers.flatMap(({ ipBlock }) =>
        ipBlock ? [ipBlock.cidr, ...(ipBlock.except ?? [])].join(' except ') : [],
      )
      const portNames = ports.map(
        ({ protocol = 'TCP', port = 'ports', endPort }) => `${protocol} ${port}${endPort ? `-${endPort}` : ''}`,
      )
      const scope = `${direction} on ${portNames.join(' and ') || 'all ports'}`
      return (peers.length === 0 ? ['any address'] : blocks).map((range) => `${range} for ${scope}`)
    })
  })
  return { allowed, denied: [] }
}
