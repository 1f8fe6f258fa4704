// Validates the spec and status of Services. The errors follow kube-apiserver in wording and order.
// Source: kube-apiserver 1.37 `pkg/apis/core/validation` (ValidateService, ValidateServiceClusterIPsRelatedFields).

import { parseCidr, parseIp, parseIpSloppy } from '../ip.ts'
import type { ApiObject } from './api-object.ts'
import type { FieldError } from './field-error.ts'
import { duplicateValue, forbiddenField, invalidValue, requiredField, unsupportedValue } from './field-error.ts'
import { type JsonObject, numberAt, objectAt, objectsAt, textAt, textsAt } from './json.ts'
import { dnsLabelProblem, labelErrors, qualifiedNameProblem, subdomainProblem } from './validate-meta.ts'
import { invalidPortMessage, isPort, portNameProblems } from './validate-port.ts'
import { specialAddressProblem } from './validate-slice.ts'

const protocols = ['SCTP', 'TCP', 'UDP']
const serviceTypes = ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort']
const invalidIpMessage = 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)'
/**
 * Validates a Service after defaulting. `old` is the stored version, for an update. `_context` is unused; it exists
 * because mini-apiserver calls all validators with the same arguments.
 */
export function validateService(service: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  const spec = objectAt(service, 'spec')
  const type = textAt(spec, 'type')
  const isHeadless = spec['clusterIP'] === 'None'
  const ports = objectsAt(spec, 'ports')
  const errors: FieldError[] = []
  if (ports.length === 0 && !isHeadless && type !== 'ExternalName') errors.push(requiredField('spec.ports'))
  if (isHeadless && (type === 'LoadBalancer' || type === 'NodePort')) {
    errors.push(invalidValue('spec.clusterIPs[0]', 'None', `may not be set to 'None' for ${type} services`))
  }
  if (type === 'ExternalName') errors.push(...externalNameErrors(spec))
  errors.push(...portListErrors(ports))
  errors.push(...labelErrors(objectAt(spec, 'selector') as { [key: string]: string }, 'spec.selector'))
  errors.push(...affinityErrors(spec))
  errors.push(...externalIpErrors(spec))
  if (!serviceTypes.includes(type)) errors.push(unsupportedValue('spec.type', type, serviceTypes))
  if (type !== 'ExternalName') errors.push(...ipFamilyErrors(spec), ...clusterIpErrors(spec))
  errors.push(...loadBalancerErrors(spec, type), ...trafficPolicyErrors(spec, type))
  if (old)
    errors.push(
      ...changedClusterIpErrors(spec, objectAt(old, 'spec')),
      ...changedClassErrors(spec, objectAt(old, 'spec')),
    )
  return errors
}

function externalNameErrors(spec: JsonObject): FieldError[] {
  const name = textAt(spec, 'externalName').replace(/\.$/, '')
  const errors: FieldError[] = []
  if (textsAt(spec, 'clusterIPs').length > 0) {
    errors.push(forbiddenField('spec.clusterIPs', 'may not be set for ExternalName services'))
  }
  if (textsAt(spec, 'ipFamilies').length > 0) {
    errors.push(forbiddenField('spec.ipFamilies', 'may not be set for ExternalName services'))
  }
  if (spec['ipFamilyPolicy'] !== undefined) {
    errors.push(forbiddenField('spec.ipFamilyPolicy', 'may not be set for ExternalName services'))
  }
  if (name === '') errors.push(requiredField('spec.externalName'))
  else {
    const problem = subdomainProblem(name)
    if (problem !== undefined) errors.push(invalidValue('spec.externalName', textAt(spec, 'externalName'), problem))
  }
  return errors
}

function portListErrors(ports: readonly JsonObject[]): FieldError[] {
  const naming = { needsName: ports.length > 1, seenNames: new Set<string>() }
  const errors = ports.flatMap((port, i) => portErrors(port, `spec.ports[${i}]`, naming))
  const seenPortKeys = new Set<string>()
  for (const [i, { port = 0, protocol = '' }] of ports.entries()) {
    const portKey = `${port}/${protocol}`
    // COMPAT: the message shows the Go struct that the API server uses to compare ports.
    const goStruct = { Name: '', Protocol: protocol, AppProtocol: null, Port: port, TargetPort: 0, NodePort: 0 }
    if (seenPortKeys.has(portKey)) errors.push(duplicateValue(`spec.ports[${i}]`, goStruct))
    seenPortKeys.add(portKey)
  }
  return errors
}

/** Validates one port, and adds its name to `seenNames`, which has the names of the earlier ports. */
function portErrors(
  port: JsonObject,
  path: string,
  { needsName, seenNames }: { readonly needsName: boolean; readonly seenNames: Set<string> },
): FieldError[] {
  const name = textAt(port, 'name')
  const errors: FieldError[] = []
  if (needsName && name === '') errors.push(requiredField(`${path}.name`))
  if (name !== '') {
    const problem = name.includes('.') ? 'must not contain dots' : dnsLabelProblem(name)
    if (problem !== undefined) errors.push(invalidValue(`${path}.name`, name, problem))
    else if (seenNames.has(name)) errors.push(duplicateValue(`${path}.name`, name))
    seenNames.add(name)
  }
  const number = numberAt(port, 'port') ?? 0
  if (!isPort(number)) errors.push(invalidValue(`${path}.port`, number, invalidPortMessage))
  const protocol = textAt(port, 'protocol')
  if (!protocols.includes(protocol)) errors.push(unsupportedValue(`${path}.protocol`, protocol, protocols))
  const target = port['targetPort']
  if (typeof target === 'number' && !isPort(target))
    errors.push(invalidValue(`${path}.targetPort`, target, invalidPortMessage))
  if (typeof target === 'string') {
    for (const problem of portNameProblems(target)) errors.push(invalidValue(`${path}.targetPort`, target, problem))
  }
  const appProtocol = textAt(port, 'appProtocol')
  const appProblem = port['appProtocol'] == null ? undefined : qualifiedNameProblem(appProtocol)
  if (appProblem !== undefined) errors.push(invalidValue(`${path}.appProtocol`, appProtocol, appProblem))
  return errors
}

function affinityErrors(spec: JsonObject): FieldError[] {
  const affinity = textAt(spec, 'sessionAffinity')
  if (affinity !== 'None' && affinity !== 'ClientIP') {
    return [unsupportedValue('spec.sessionAffinity', affinity, ['ClientIP', 'None'])]
  }
  if (affinity === 'None') return []
  const timeout = numberAt(objectAt(objectAt(spec, 'sessionAffinityConfig'), 'clientIP'), 'timeoutSeconds') ?? 0
  // One day is allowed, although the message says "less than".
  if (timeout > 0 && timeout <= 86400) return []
  const field = 'spec.sessionAffinityConfig.clientIP.timeoutSeconds'
  return [invalidValue(field, timeout, 'must be greater than 0 and less than 86400')]
}

function addressProblem(address: string): string | undefined {
  if (parseIp(address)) return undefined
  // An IPv4 address that only the lenient parser accepts has leading zeros, such as 010.0.0.1.
  return parseIpSloppy(address) && !address.includes(':') ? 'must not have leading 0s' : invalidIpMessage
}

function externalIpErrors(spec: JsonObject): FieldError[] {
  return textsAt(spec, 'externalIPs').flatMap((address, i) => {
    // Special addresses, such as loopback and link-local ones, are well-formed but not allowed.
    const problem = addressProblem(address) ?? specialAddressProblem(address)
    return problem === undefined ? [] : [invalidValue(`spec.externalIPs[${i}]`, address, problem)]
  })
}

const ipFamilyPolicies = ['PreferDualStack', 'RequireDualStack', 'SingleStack']

function ipFamilyErrors(spec: JsonObject): FieldError[] {
  const families = textsAt(spec, 'ipFamilies')
  const policy = spec['ipFamilyPolicy']
  const errors: FieldError[] = []
  families.forEach((family, i) => {
    if (family !== 'IPv4' && family !== 'IPv6') {
      errors.push(unsupportedValue(`spec.ipFamilies[${i}]`, family, ['IPv4', 'IPv6']))
    } else if (families.indexOf(family) < i) errors.push(duplicateValue(`spec.ipFamilies[${i}]`, family))
  })
  if (policy !== undefined && !ipFamilyPolicies.includes(String(policy))) {
    errors.push(unsupportedValue('spec.ipFamilyPolicy', policy, ipFamilyPolicies))
  }
  return errors
}

function clusterIpErrors(spec: JsonObject): FieldError[] {
  const addresses = textsAt(spec, 'clusterIPs')
  const clusterIp = textAt(spec, 'clusterIP')
  const errors: FieldError[] = []
  if (addresses.length > 2) {
    errors.push({
      reason: 'FieldValueTooMany',
      field: 'spec.clusterIPs',
      message: `Too many: ${addresses.length}: must have at most 2 items`,
    })
  }
  if (clusterIp === '' && addresses.length > 0) {
    errors.push(invalidValue('spec.clusterIPs', addresses, 'must be empty when `clusterIP` is not specified'))
  } else if (addresses.length > 0 && addresses[0] !== clusterIp) {
    errors.push(invalidValue('spec.clusterIPs', addresses, 'first value must match `clusterIP`'))
  }
  addresses.forEach((address, i) => {
    if (address === 'None') {
      if (addresses.length > 1)
        errors.push(invalidValue(`spec.clusterIPs[${i}]`, address, "'None' must be the first and only value"))
      return
    }
    const problem = address === '' ? undefined : addressProblem(address)
    if (problem !== undefined) errors.push(invalidValue(`spec.clusterIPs[${i}]`, address, problem))
  })
  return errors
}

function loadBalancerErrors(spec: JsonObject, type: string): FieldError[] {
  const isLoadBalancer = type === 'LoadBalancer'
  const onlyForLoadBalancer = "may only be used when `type` is 'LoadBalancer'"
  const errors: FieldError[] = []
  const ranges = textsAt(spec, 'loadBalancerSourceRanges')
  // The API server spells this field path with a capital L.
  if (ranges.length > 0 && !isLoadBalancer)
    errors.push(forbiddenField('spec.LoadBalancerSourceRanges', onlyForLoadBalancer))
  else {
    ranges.forEach((range, i) => {
      if (parseCidr(range.trim())) return
      const rule = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)'
      errors.push(invalidValue(`spec.LoadBalancerSourceRanges[${i}]`, range, rule))
    })
  }
  if (!isLoadBalancer && spec['allocateLoadBalancerNodePorts'] !== undefined) {
    errors.push(forbiddenField('spec.allocateLoadBalancerNodePorts', onlyForLoadBalancer))
  }
  const className = spec['loadBalancerClass']
  if (typeof className === 'string') {
    const problem = qualifiedNameProblem(className)
    if (!isLoadBalancer) errors.push(forbiddenField('spec.loadBalancerClass', onlyForLoadBalancer))
    else if (problem !== undefined) errors.push(invalidValue('spec.loadBalancerClass', className, problem))
  }
  return errors
}

const trafficDistributions = ['PreferClose', 'PreferSameZone', 'PreferSameNode']

function trafficPolicyErrors(spec: JsonObject, type: string): FieldError[] {
  const errors: FieldError[] = []
  const internal = spec['internalTrafficPolicy']
  if (internal !== undefined && internal !== 'Cluster' && internal !== 'Local') {
    errors.push(unsupportedValue('spec.internalTrafficPolicy', internal, ['Cluster', 'Local']))
  }
  const external = spec['externalTrafficPolicy']
  const isExternal = type === 'NodePort' || type === 'LoadBalancer' || textsAt(spec, 'externalIPs').length > 0
  if (external !== undefined && !isExternal) {
    const detail = 'may only be set for externally-accessible services'
    errors.push(invalidValue('spec.externalTrafficPolicy', external, detail))
  } else if (external !== undefined && external !== 'Cluster' && external !== 'Local') {
    errors.push(unsupportedValue('spec.externalTrafficPolicy', external, ['Cluster', 'Local']))
  }
  const healthPort = numberAt(spec, 'healthCheckNodePort') ?? 0
  if (healthPort !== 0 && !(type === 'LoadBalancer' && external === 'Local')) {
    const detail = "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'"
    errors.push(invalidValue('spec.healthCheckNodePort', healthPort, detail))
  }
  const distribution = spec['trafficDistribution']
  if (typeof distribution === 'string' && !trafficDistributions.includes(distribution)) {
    // The error is built by hand because `unsupportedValue` sorts the choices, and this message lists them unsorted.
    const list = trafficDistributions.map((choice) => JSON.stringify(choice)).join(', ')
    const message = `Unsupported value: ${JSON.stringify(distribution)}: supported values: ${list}`
    errors.push({ reason: 'FieldValueNotSupported', message, field: 'spec.trafficDistribution' })
  }
  return errors
}

/** Forbids changing a cluster IP in an update. This check ignores added and removed addresses. */
function changedClusterIpErrors(spec: JsonObject, old: JsonObject): FieldError[] {
  if (textAt(old, 'type') === 'ExternalName' || textAt(spec, 'type') === 'ExternalName') return []
  const before = textsAt(old, 'clusterIPs')
  const after = textsAt(spec, 'clusterIPs')
  return after.flatMap((address, i) =>
    i < before.length && address !== before[i]
      ? [invalidValue(`spec.clusterIPs[${i}]`, after, 'may not change once set')]
      : [],
  )
}

/** Forbids adding, changing or removing `loadBalancerClass` while the type stays LoadBalancer. */
function changedClassErrors(spec: JsonObject, old: JsonObject): FieldError[] {
  const className = spec['loadBalancerClass'] ?? null
  const staysLoadBalancer = [spec, old].every((one) => textAt(one, 'type') === 'LoadBalancer')
  if (!staysLoadBalancer || className === (old['loadBalancerClass'] ?? null)) return []
  return [invalidValue('spec.loadBalancerClass', className, 'may not change once set')]
}

/** Validates a Service's `status.loadBalancer`. */
export function validateServiceStatus(service: ApiObject): FieldError[] {
  const ingress = objectsAt(objectAt(objectAt(service, 'status'), 'loadBalancer'), 'ingress')
  const path = 'status.loadBalancer.ingress'
  if (ingress.length === 0) return []
  if (textAt(objectAt(service, 'spec'), 'type') !== 'LoadBalancer') {
    return [forbiddenField(path, 'may only be used when `spec.type` is "LoadBalancer"')]
  }
  return ingress.flatMap((entry, i) => loadBalancerIngressErrors(entry, `${path}[${i}]`))
}

function loadBalancerIngressErrors(entry: JsonObject, path: string): FieldError[] {
  const [ip, hostname, mode] = [textAt(entry, 'ip'), textAt(entry, 'hostname'), entry['ipMode']]
  const errors: FieldError[] = []
  const problem = ip === '' ? undefined : addressProblem(ip)
  if (problem !== undefined) errors.push(invalidValue(`${path}.ip`, ip, problem))
  if (ip !== '' && mode === undefined)
    errors.push(requiredField(`${path}.ipMode`, 'must be specified when `ip` is set'))
  if (ip === '' && mode !== undefined)
    errors.push(forbiddenField(`${path}.ipMode`, 'may not be specified when `ip` is not set'))
  if (mode !== undefined && mode !== 'VIP' && mode !== 'Proxy') {
    errors.push(unsupportedValue(`${path}.ipMode`, mode, ['Proxy', 'VIP']))
  }
  if (hostname === '') return errors
  if (parseIp(hostname))
    errors.push(invalidValue(`${path}.hostname`, hostname, 'must be a DNS name, not an IP address'))
  const hostProblem = subdomainProblem(hostname)
  if (hostProblem !== undefined) errors.push(invalidValue(`${path}.hostname`, hostname, hostProblem))
  return errors
}
