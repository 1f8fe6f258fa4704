// Finds the added and removed CIDRs in objects whose effect is not simulated, such as a Traefik Middleware or an
// Ingress with a snippet. Other values are not shown, since they may be confidential.

import { type KubeObject, parseCidrSloppy } from '@kubewire/kube-model'
import type { Input } from '../../input/input.ts'
import { describeMissingRanges } from '../classify/range-changes.ts'
import { differingObjects, objectsByName } from '../samples/workloads.ts'

/** Returns phrases such as `Middleware shop/office adds 203.0.113.0/24` for all changed objects except Secrets. */
export function describeEditedRanges(inputs: readonly [Input, Input]): readonly string[] {
  return [...differingObjects(inputs)].flatMap(([name, { kind }]) => {
    if (kind === 'Secret') return []
    const [before = [], after = []] = inputs.map((input) => cidrsIn(objectsByName(input).get(name)))
    return [
      ...describeMissingRanges(`${name} adds`, after, before),
      ...describeMissingRanges(`${name} removes`, before, after),
    ]
  })
}

function cidrsIn(object: KubeObject = {}): readonly string[] {
  const words = JSON.stringify(object).split(/\\[nt]|[^\w.:/]/)
  return words.filter((word) => word.includes('/') && parseCidrSloppy(word) !== undefined)
}
