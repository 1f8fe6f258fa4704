// Runs the API server's validation on an object from a manifest, without a server, so that the tools can report what
// `kubectl apply` would reject. Cluster-specific ranges for Service IPs and NodePorts are not checked.

import type { KubeObject } from '../objects/meta.ts'
import type { ApiObject } from './api-object.ts'
import type { FieldError } from './field-error.ts'
import { forbiddenField, invalidValue } from './field-error.ts'
import { numberAt, objectAt, objectsAt, textAt, textsAt } from './json.ts'
import { setServiceDefaults } from './service-defaults.ts'
import { validateConfigMap, validateSecret } from './validate-data.ts'
import { validateIngress, validateIngressClass } from './validate-ingress.ts'
import { dnsLabelProblem, subdomainProblem, validateMeta } from './validate-meta.ts'
import { validateNetworkPolicy } from './validate-policy.ts'
import { validateService } from './validate-service.ts'
import { validateEndpointSlice } from './validate-slice.ts'

/** A validation error, with the API server's message. */
export interface ObjectFault {
  /** The field path, such as `spec.ports[0].name`. */
  readonly field: string
  /** The message, such as `Required value`. */
  readonly message: string
}

/**
 * Validates a Service, EndpointSlice, Ingress or NetworkPolicy as the API server does. The object
 * must have passed `checkShape`, which checks the types of its fields. Other kinds yield no errors.
 */
export function checkObject(object: KubeObject): readonly ObjectFault[] {
  return validators.get(object.kind ?? '')?.isAdvisory ? [] : validateByKind(object).faults
}

/** Validates an object of any kind that has a validator. A Secret's `stringData` must be merged into `data`. */
export function validateByKind(object: KubeObject): {
  readonly faults: readonly ObjectFault[]
  readonly isAdvisory: boolean
} {
  const { validate, isAdvisory = false } = validators.get(object.kind ?? '') ?? {}
  const errors = validate?.(object as unknown as ApiObject, undefined) ?? []
  return { faults: errors.map(({ field, message }) => ({ field, message })), isAdvisory }
}

interface KindValidator {
  readonly validate: (object: ApiObject, unusedContext: undefined) => readonly ObjectFault[]
  /** Errors are reported, but fail no check. Manifests of these kinds are often completed when they are deployed. */
  readonly isAdvisory?: boolean
}

const validators: ReadonlyMap<string, KindValidator> = new Map<string, KindValidator>([
  ['ConfigMap', { validate: validateConfigMap, isAdvisory: true }],
  ['EndpointSlice', { validate: validateSliceManifest }],
  ['Ingress', { validate: validateIngressManifest }],
  ['IngressClass', { validate: validateIngressClass, isAdvisory: true }],
  ['NetworkPolicy', { validate: validateNetworkPolicy }],
  ['Secret', { validate: validateSecretManifest, isAdvisory: true }],
  ['Service', { validate: validateServiceManifest }],
])

function validateSliceManifest(manifest: ApiObject): readonly FieldError[] {
  // The validator expects defaults to have been applied.
  const ports = objectsAt(manifest, 'ports').map((port) => ({ protocol: 'TCP', ...port }))
  return validateEndpointSlice({ ...manifest, ports }, undefined)
}

function validateIngressManifest(manifest: ApiObject): readonly FieldError[] {
  // The API server validates an update less strictly than a creation. An Ingress with a UID came from a cluster and
  // may have been updated there, so validate it as an update, with itself as the stored version.
  const stored = manifest.metadata?.uid === undefined ? undefined : manifest
  return validateIngress(manifest, undefined, stored)
}

function validateSecretManifest(manifest: ApiObject): readonly ObjectFault[] {
  const base64Errors = Object.entries(objectAt(manifest, 'data')).flatMap(([key, value]) => {
    // The API server's base64 decoder ignores line breaks.
    const text = String(value).replaceAll(/[\r\n]/g, '')
    const isValid = text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text)
    return isValid ? [] : { field: `data[${JSON.stringify(key)}]`, message: 'expected base64' }
  })
  return [...validateSecret(manifest, undefined), ...base64Errors]
}

/** Validates a copy of the Service, after applying the API server's defaults to it. */
function validateServiceManifest(manifest: ApiObject): readonly FieldError[] {
  const spec = { ...objectAt(manifest, 'spec') }
  spec['ports'] = objectsAt(spec, 'ports').map((port) => ({ ...port }))
  const service = { ...manifest, spec }
  setServiceDefaults(service)
  // A manifest may give only one of `clusterIP` and `clusterIPs`, so derive the other.
  const clusterIp = textAt(spec, 'clusterIP')
  const clusterIps = textsAt(spec, 'clusterIPs')
  if (spec['clusterIPs'] === undefined && clusterIp !== '') spec['clusterIPs'] = [clusterIp]
  else if (clusterIp === '' && clusterIps.length > 0) spec['clusterIP'] = clusterIps[0]
  return [...validateService(service, undefined), ...validateNodePorts(service)]
}

/**
 * Validates an object's name, namespace, labels and annotation keys. It is for kinds whose names are DNS names, which
 * excludes RBAC objects.
 */
export function checkMetadata({ apiVersion = '', kind, metadata = {} }: KubeObject): readonly ObjectFault[] {
  const { namespace = '', name, generateName } = metadata as ApiObject['metadata']
  const validateName = kind === 'Service' || kind === 'Namespace' ? dnsLabelProblem : subdomainProblem
  // The API server would generate a name, so use a valid placeholder.
  const withName = { metadata: !name && generateName ? { ...metadata, name: 'generated' } : metadata } as ApiObject
  // The Gateway API kinds are custom resources, whose finalizer names need no domain prefix.
  const errors = validateMeta(withName, { strategy: { validateName }, isCustom: apiVersion.startsWith('gateway.') })
  const problem = namespace === '' ? undefined : dnsLabelProblem(namespace)
  if (problem !== undefined) errors.push(invalidValue('metadata.namespace', namespace, problem))
  return errors.map(({ field, message }) => ({ field, message }))
}

/** Checks that only a NodePort or LoadBalancer Service sets `nodePort`, and to a valid port. 0 means unset. */
function validateNodePorts(service: ApiObject): FieldError[] {
  const spec = objectAt(service, 'spec')
  const allowsNodePorts = ['LoadBalancer', 'NodePort'].includes(textAt(spec, 'type'))
  return objectsAt(spec, 'ports').flatMap((port, i) => {
    const nodePort = numberAt(port, 'nodePort') ?? 0
    const field = `spec.ports[${i}].nodePort`
    if (nodePort === 0) return []
    if (!allowsNodePorts) return [forbiddenField(field, "may not be used when `type` is 'ClusterIP'")]
    return nodePort < 1 || nodePort > 65_535
      ? [invalidValue(field, nodePort, 'must be between 1 and 65535, inclusive')]
      : []
  })
}
