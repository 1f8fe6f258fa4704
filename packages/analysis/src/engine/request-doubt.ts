// For `toServe`: why the simulation of one controller does not say what happens to a request.
import { printRef, refOf } from '@kubewire/kube-model'
import type { SimulatedRequest } from '@kubewire/nginx-gen'
import type { Input } from '../input/input.ts'
import { otherRoutes, vendorNaming } from '../input/vendor-objects.ts'

/** An object of another routing API that names the host, or unrendered input if nothing that was read serves the host. */
export function requestDoubt(
  { objects, skipped = [] }: Input,
  { host }: SimulatedRequest,
  isServed: boolean,
): string | undefined {
  const name = host.replace(/:\d+$/, '').toLowerCase()
  const vendor = vendorNaming(otherRoutes(objects), name)
  if (vendor !== undefined) return `${printRef(refOf(vendor))} names ${name} and is not evaluated`
  const unread = skipped.find(
    ({ digest, reason }) => digest !== undefined && reason !== 'encrypted' && reason !== 'not-manifest',
  )
  return unread && !isServed ? `${unread.name} is not rendered, and may serve ${name}` : undefined
}
