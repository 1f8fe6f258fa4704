// Defaults and validates EndpointSlices, following kube-apiserver 1.37 (`pkg/apis/discovery`). It is used to check
// manifests, and by mini-apiserver, this project's API server. A `…Problem` function returns an error message, or
// `undefined` if the value is valid.

import { parseIp } from '../ip.ts'
import type { ApiObject } from './api-object.ts'
import { duplicateValue, type FieldError, invalidValue, requiredField, unsupportedValue } from './field-error.ts'
import { type JsonObject, objectsAt, textAt, textsAt } from './json.ts'
import { dnsLabelProblem, qualifiedNameProblem, subdomainProblem } from './validate-meta.ts'

const addressTypes = ['FQDN', 'IPv4', 'IPv6']

/** Applies the API server's defaults to an EndpointSlice, in place. */
export function setEndpointSliceDefaults(slice: ApiObject): void {
  // The v1 API ignores writes to `deprecatedTopology`.
  for (const endpoint of objectsAt(slice, 'endpoints')) delete endpoint['deprecatedTopology']
  for (const port of objectsAt(slice, 'ports')) {
    port['name'] ??= ''
    port['protocol'] ??= 'TCP'
  }
  reorderPortKeys(slice)
}

// Defaulting appends keys to each port. Reorder them so that the JSON matches the API server's.
function reorderPortKeys(slice: ApiObject): void {
  const ports = slice['ports']
  if (!Array.isArray(ports)) return
  slice['ports'] = objectsAt(slice, 'ports').map(({ name, protocol, port, ...rest }) => ({
    ...(name === undefined ? {} : { name }),
    ...(protocol === undefined ? {} : { protocol }),
    ...(port === undefined ? {} : { port }),
    ...rest,
  }))
}

/**
 * Validates an EndpointSlice after defaulting. `old` is the stored version, for an update. The unused second parameter
 * gives the function the signature of mini-apiserver's validators.
 */
export function validateEndpointSlice(slice: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  const addressType = textAt(slice, 'addressType')
  const errors: FieldError[] = []
  if (addressType === '') errors.push(requiredField('addressType'))
  else if (!addressTypes.includes(addressType)) errors.push(unsupportedValue('addressType', addressType, addressTypes))
  if (old && textAt(old, 'addressType') !== addressType) {
    errors.push(invalidValue('addressType', addressType, 'field is immutable'))
  }
  errors.push(...portErrors(objectsAt(slice, 'ports')))
  const endpoints = objectsAt(slice, 'endpoints')
  if (endpoints.length > 1000) {
    errors.push({
      reason: 'FieldValueTooMany',
      field: 'endpoints',
      message: `Too many: ${endpoints.length}: must have at most 1000 items`,
    })
  }
  endpoints.forEach((endpoint, i) => {
    errors.push(...endpointErrors(endpoint, `endpoints[${i}]`, addressType))
  })
  return errors
}

function portErrors(ports: readonly JsonObject[]): FieldError[] {
  const names = new Set<string>()
  return ports.flatMap((port, i) => {
    const path = `ports[${i}]`
    const name = textAt(port, 'name')
    const errors: FieldError[] = []
    if (name !== '') {
      const problem = dnsLabelProblem(name)
      if (problem !== undefined) errors.push(invalidValue(`${path}.name`, name, problem))
    }
    if (names.has(name)) errors.push(duplicateValue(`${path}.name`, name))
    names.add(name)
    const protocol = textAt(port, 'protocol')
    if (!['SCTP', 'TCP', 'UDP'].includes(protocol)) {
      errors.push(unsupportedValue(`${path}.protocol`, protocol, ['SCTP', 'TCP', 'UDP']))
    }
    // COMPAT: the API server does not validate the port number.
    const appProtocol = textAt(port, 'appProtocol')
    const problem = port['appProtocol'] == null ? undefined : qualifiedNameProblem(appProtocol)
    if (problem !== undefined) errors.push(invalidValue(`${path}.appProtocol`, appProtocol, problem))
    return errors
  })
}

function endpointErrors(endpoint: JsonObject, path: string, addressType: string): FieldError[] {
  const addresses = textsAt(endpoint, 'addresses')
  const field = `${path}.addresses`
  if (addresses.length === 0) return [requiredField(field)]
  return [
    ...addresses.flatMap((address, i) => addressErrors(address, field, `${field}[${i}]`, addressType)),
    ...hostnameErrors(endpoint, path),
    ...nodeNameErrors(endpoint, path),
    ...hintErrors(endpoint, path),
  ]
}

/** Validates one address. As in the API server, a wrong IP family is reported for the whole list. */
function addressErrors(address: string, listPath: string, addressPath: string, addressType: string): FieldError[] {
  if (addressType === 'FQDN') {
    const problem = subdomainProblem(address)
    return problem === undefined ? [] : [invalidValue(addressPath, address, problem)]
  }
  const ip = parseIp(address)
  if (!ip) return [invalidValue(addressPath, address, 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)')]
  if (addressType === 'IPv4' && ip.family !== 4) return [invalidValue(listPath, address, 'must be an IPv4 address')]
  if (addressType === 'IPv6' && ip.family !== 6) return [invalidValue(listPath, address, 'must be an IPv6 address')]
  const problem = specialAddressProblem(address)
  return problem === undefined ? [] : [invalidValue(addressPath, address, problem)]
}

/**
 * Returns the error message if an address is unspecified, loopback or link-local, and so cannot be an endpoint
 * (Kubernetes' `ValidateNonSpecialIP`). `address` must be a valid IP, in any notation.
 */
export function specialAddressProblem(address: string): string | undefined {
  // The checks compare the canonical text, in which an IPv6 group has no leading zeros: `fe8::` is `0fe8::`.
  const text = parseIp(address)?.text ?? address
  if (text === '0.0.0.0' || text === '::') return `may not be unspecified (${address})`
  if (/^127\./.test(text) || text === '::1') {
    return 'may not be in the loopback range (127.0.0.0/8, ::1/128)'
  }
  if (/^169\.254\./.test(text) || /^fe[89ab][0-9a-f]:/.test(text)) {
    return 'may not be in the link-local range (169.254.0.0/16, fe80::/10)'
  }
  // Go's `IsLinkLocalMulticast` ignores the flags of an IPv6 multicast address, which are its third digit.
  if (/^224\.0\.0\./.test(text) || /^ff[0-9a-f]2:/.test(text)) {
    return 'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)'
  }
  return undefined
}

function hostnameErrors(endpoint: JsonObject, path: string): FieldError[] {
  const hostname = textAt(endpoint, 'hostname')
  const problem = endpoint['hostname'] == null ? undefined : dnsLabelProblem(hostname)
  return problem === undefined ? [] : [invalidValue(`${path}.hostname`, hostname, problem)]
}

function nodeNameErrors(endpoint: JsonObject, path: string): FieldError[] {
  const nodeName = textAt(endpoint, 'nodeName')
  const problem = endpoint['nodeName'] == null ? undefined : subdomainProblem(nodeName)
  return problem === undefined ? [] : [invalidValue(`${path}.nodeName`, nodeName, problem)]
}

function hintErrors(endpoint: JsonObject, path: string): FieldError[] {
  const errors: FieldError[] = []
  const hints = endpoint['hints'] as JsonObject | undefined
  for (const list of ['forZones', 'forNodes']) {
    const names = objectsAt(hints, list).map((entry) => textAt(entry, 'name'))
    names.forEach((name, i) => {
      if (name === '') errors.push(requiredField(`${path}.hints.${list}[${i}].name`))
      else if (names.indexOf(name) < i) errors.push(duplicateValue(`${path}.hints.${list}[${i}].name`, name))
    })
  }
  return errors
}
