// Completes manifests with what a cluster would add: Service addresses, EndpointSlices for selectors, Namespaces and an
// IngressClass. The result is deterministic. Used by `manifestSnapshot` and by the generators' option `isPreview`.

import type { KubeObject } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import { assumeAddresses } from './assume-addresses.ts'
import { assumeClasses, type ClassOptions, withDefaultClass } from './assume-classes.ts'
import { assumeNamespaces } from './assume-namespaces.ts'
import { assumeSlices } from './assume-slices.ts'

/**
 * Returns the objects together with the assumed ones, and warnings about assumed addresses and endpoints. Most programs
 * should call `manifestSnapshot`, which also applies API defaults.
 */
export function assumeObjects(
  objects: readonly KubeObject[],
  options: ClassOptions = {},
): {
  readonly objects: readonly KubeObject[]
  readonly problems: readonly Problem[]
} {
  const addressed = assumeAddresses(withDefaultClass(objects))
  const slices = assumeSlices(addressed.objects)
  return {
    objects: [
      ...addressed.objects,
      ...slices.objects,
      ...assumeNamespaces(addressed.objects),
      ...assumeClasses(addressed.objects, options),
    ],
    problems: [...addressed.problems, ...slices.problems],
  }
}
