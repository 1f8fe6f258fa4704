// Tracks which Services have changed since the caller last applied them, so that it knows when to sync kube-proxy's
// rules. Only fields that affect rules are compared, and a change that is reverted before it was applied does not
// count. Source: kube-proxy 1.36 pkg/proxy/servicechangetracker.go.

import { deepEqual, type IpFamily, keyOf, type Service } from '@kubewire/kube-model'
import { readServicePorts, type ServicePortInfo } from './service-port.ts'

/** Tracks the pending Service changes in one IP family. */
export interface ServiceChanges {
  /**
   * Records a Service's current state, or its deletion with `isDeleted`. Returns whether any Service has pending
   * changes.
   */
  update(service: Service, isDeleted?: boolean): boolean
  /** The number of Services that differ from the applied state. */
  readonly pending: number
  /** Returns all current Service ports, including pending ones, as `namespace/name:port/PROTOCOL`. */
  ports(): readonly string[]
  /**
   * Marks the pending changes as applied, and returns the `namespace/name` of their Services. If the caller then fails
   * to install the rules, it must sync all Services next time, because these changes are not reported again.
   */
  accept(): readonly string[]
}

/** Creates a tracker in which no Service has been applied yet. */
export function createServiceChanges(family: IpFamily): ServiceChanges {
  // The applied state of each Service, by `namespace/name`. To save memory, this holds the Service objects, which the
  // caller's informer keeps anyway, and `portsOf` derives the fields that affect rules for each comparison.
  const appliedServices = new Map<string, Service>()
  // The latest state of each changed Service. `undefined` marks a deleted one.
  const pending = new Map<string, Service | undefined>()
  const portsOf = (service: Service | undefined): readonly ServicePortInfo[] =>
    service === undefined ? [] : readServicePorts(service, { family }).value
  return {
    update(service, isDeleted = false) {
      const key = keyOf(service)
      const current = isDeleted ? undefined : service
      if (deepEqual(portsOf(appliedServices.get(key)), portsOf(current))) pending.delete(key)
      else pending.set(key, current)
      return pending.size > 0
    },
    get pending() {
      return pending.size
    },
    ports() {
      const current = new Map<string, Service | undefined>([...appliedServices, ...pending])
      return [...current.values()].flatMap((service) => portsOf(service).map((port) => port.key))
    },
    accept() {
      const names = [...pending.keys()]
      for (const [key, service] of pending) {
        if (service === undefined) appliedServices.delete(key)
        else appliedServices.set(key, service)
      }
      pending.clear()
      return names
    },
  }
}
