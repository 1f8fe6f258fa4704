// Defines the EndpointSlice and Endpoints kinds, with their defaults, validation and `kubectl get` columns. Source:
// kube-apiserver 1.37 `pkg/apis/discovery`.

import { parseIp } from '@kubewire/kube-model'
import {
  type ApiObject,
  invalidValue,
  type JsonObject,
  numberAt,
  objectsAt,
  requiredField,
  setEndpointSliceDefaults,
  specialAddressProblem,
  textAt,
  textsAt,
  unsupportedValue,
  validateEndpointSlice,
} from '@kubewire/kube-model/internal/api'
import type { FieldError } from '../api-status.ts'
import { ageColumn, nameColumn } from './columns.ts'
import { type ApiKind, defineKind } from './define-kind.ts'

function printPorts(slice: ApiObject): string {
  const ports = objectsAt(slice, 'ports').map((port) => String(numberAt(port, 'port') ?? '*'))
  return ports.length === 0 ? '<unset>' : printFirstThree(ports)
}

function printEndpoints(slice: ApiObject): string {
  const addresses = objectsAt(slice, 'endpoints').flatMap((endpoint) => textsAt(endpoint, 'addresses'))
  return addresses.length === 0 ? '<unset>' : printFirstThree(addresses)
}

function printFirstThree(items: readonly string[]): string {
  return items.length > 3 ? `${items.slice(0, 3).join(',')} + ${items.length - 3} more...` : items.join(',')
}

/** EndpointSlice (discovery.k8s.io/v1). */
export const endpointSlice: ApiKind = defineKind({
  group: 'discovery.k8s.io',
  kind: 'EndpointSlice',
  plural: 'endpointslices',
  goTypeName: 'discovery.EndpointSlice',
  // `metadata.generation` counts changes of the labels as well as changes outside `metadata`.
  hasGeneration: true,
  generationAlsoTracks: 'labels',
  columns: [
    nameColumn,
    { name: 'AddressType', type: 'string', cell: (object) => textAt(object, 'addressType') },
    { name: 'Ports', type: 'string', cell: printPorts },
    { name: 'Endpoints', type: 'string', cell: printEndpoints },
    ageColumn,
  ],
  strategy: {
    setDefaults: setEndpointSliceDefaults,
    validate: validateEndpointSlice,
    warningsFor: (slice) =>
      slice['addressType'] === 'FQDN' ? ['spec.addressType: FQDN endpoints are deprecated'] : [],
  },
})

/** Endpoints (v1), the deprecated predecessor of EndpointSlice. */
export const endpoints: ApiKind = defineKind({
  kind: 'Endpoints',
  plural: 'endpoints',
  singular: 'endpoints',
  listKind: 'EndpointsList',
  shortNames: ['ep'],
  goTypeName: 'core.Endpoints',
  isCreatedByPut: true,
  columns: [nameColumn, { name: 'Endpoints', type: 'string', cell: printSubsets }, ageColumn],
  strategy: {
    setDefaults: (object) => {
      for (const subset of objectsAt(object, 'subsets')) {
        for (const port of objectsAt(subset, 'ports')) port['protocol'] ??= 'TCP'
      }
    },
    validate: validateEndpoints,
    warningsFor: () => ['v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice'],
  },
})

function validateEndpoints(object: ApiObject): FieldError[] {
  return objectsAt(object, 'subsets').flatMap((subset, i) => [
    ...validateAddresses(subset, `subsets[${i}]`),
    ...validatePorts(subset, `subsets[${i}]`),
  ])
}

function validateAddresses(subset: JsonObject, path: string): FieldError[] {
  const keys = ['addresses', 'notReadyAddresses']
  if (keys.every((key) => objectsAt(subset, key).length === 0))
    return [requiredField(path, 'must specify `addresses` or `notReadyAddresses`')]
  const causes: FieldError[] = []
  for (const key of keys) {
    for (const [i, address] of objectsAt(subset, key).entries()) {
      const ip = textAt(address, 'ip')
      // An endpoint must not have a "special" address: an unspecified, loopback or link-local one.
      const problem = parseIp(ip)
        ? specialAddressProblem(ip)
        : 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)'
      if (problem !== undefined) causes.push(invalidValue(`${path}.${key}[${i}].ip`, ip, problem))
    }
  }
  return causes
}

function validatePorts(subset: JsonObject, path: string): FieldError[] {
  const ports = objectsAt(subset, 'ports')
  const causes: FieldError[] = []
  for (const [i, port] of ports.entries()) {
    const number = numberAt(port, 'port') ?? 0
    const field = `${path}.ports[${i}]`
    if (ports.length > 1 && textAt(port, 'name') === '') causes.push(requiredField(`${field}.name`))
    if (number < 1 || number > 65535) {
      causes.push(invalidValue(`${field}.port`, number, 'must be between 1 and 65535, inclusive'))
    }
    const protocol = textAt(port, 'protocol')
    if (!['SCTP', 'TCP', 'UDP'].includes(protocol))
      causes.push(unsupportedValue(`${field}.protocol`, protocol, ['SCTP', 'TCP', 'UDP']))
  }
  return causes
}

function printSubsets(object: ApiObject): string {
  const addressesWithPorts = objectsAt(object, 'subsets').flatMap((subset) =>
    objectsAt(subset, 'addresses').flatMap((address) =>
      objectsAt(subset, 'ports').map((port) => `${textAt(address, 'ip')}:${numberAt(port, 'port')}`),
    ),
  )
  return addressesWithPorts.length === 0 ? '<none>' : printFirstThree(addressesWithPorts)
}
