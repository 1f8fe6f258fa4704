// Completes manifests with what a running cluster would add, so that they can be evaluated without one: placeholder
// Service addresses, EndpointSlices, missing Namespaces, the controller's IngressClass, and the default class of
// Ingresses. These additions are called "assumed". The same input always gives the same result.

import type { KubeObject } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import { assumeClusterIpsAndNodePorts } from './assume-addresses.ts'
import { assumeClasses, type ClassOptions, withDefaultIngressClass } from './assume-classes.ts'
import { assumeNamespaces } from './assume-namespaces.ts'
import { assumeEndpointSlices } from './assume-slices.ts'

/**
 * Returns the objects together with the assumed ones, and warnings about assumed addresses and endpoints. Most programs
 * should call `manifestSnapshot` instead, which also applies the API server's field defaults.
 *
 * @param options - the name and controller of the assumed IngressClass; the defaults are those of ingress-nginx
 */
export function assumeObjects(
  objects: readonly KubeObject[],
  options: ClassOptions = {},
): {
  readonly objects: readonly KubeObject[]
  readonly problems: readonly Problem[]
} {
  const withAddresses = assumeClusterIpsAndNodePorts(withDefaultIngressClass(objects))
  const slices = assumeEndpointSlices(withAddresses.objects)
  return {
    objects: [
      ...withAddresses.objects,
      ...slices.objects,
      ...assumeNamespaces(withAddresses.objects),
      ...assumeClasses(withAddresses.objects, options),
    ],
    problems: [...withAddresses.problems, ...slices.problems],
  }
}
