// Tells the `toServe` test matcher when simulating one controller is not enough to know what happens to a request.

import { printRef, refOf } from '@kubewire/kube-model'
import type { SimulatedRequest } from '@kubewire/nginx-gen'
import type { Input } from '../input/input.ts'
import { mayHideObjects } from '../input/input.ts'
import { vendorObjectForHost, vendorRoutesIn } from '../input/vendor-objects.ts'

/**
 * Returns why the simulation is inconclusive, or undefined. There are two reasons:
 * - an object of another product's routing API names the host;
 * - the host is not served, but an input that could not be rendered, such as a remote Helm chart, may serve it.
 */
export function findRequestUncertainty(
  { objects, skipped = [] }: Input,
  { host }: SimulatedRequest,
  isServed: boolean,
): string | undefined {
  const name = host.replace(/:\d+$/, '').toLowerCase()
  const vendorRoute = vendorObjectForHost(vendorRoutesIn(objects), name)
  if (vendorRoute !== undefined) return `${printRef(refOf(vendorRoute))} names ${name} and is not evaluated`
  const unrenderedInput = skipped.find(mayHideObjects)
  return unrenderedInput && !isServed ? `${unrenderedInput.name} is not rendered, and may serve ${name}` : undefined
}
