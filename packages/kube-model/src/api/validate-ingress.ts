// Validates Ingresses and IngressClasses, with the messages of kube-apiserver 1.37 (`pkg/apis/networking/validation`).
// It is used to check manifests, and by mini-apiserver, this project's API server. A `…Problem` function returns an
// error message, or `undefined` if the value is valid.

import { parseIp } from '../ip.ts'
import type { ApiObject } from './api-object.ts'
import { type FieldError, invalidValue, requiredField, unsupportedValue } from './field-error.ts'
import { type JsonObject, numberAt, objectAt, objectsAt, textAt, textsAt } from './json.ts'
import { dnsLabelProblem, subdomainProblem } from './validate-meta.ts'
import { portNameProblems } from './validate-port.ts'

/** The deprecated annotation that `spec.ingressClassName` replaces. */
export const ingressClassAnnotation = 'kubernetes.io/ingress.class'
const pathTypes = ['Exact', 'ImplementationSpecific', 'Prefix']

/**
 * Validates an Ingress. `old` is the stored version, for an update. The unused second parameter gives the function the
 * signature of mini-apiserver's validators.
 */
export function validateIngress(ingress: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  const spec = objectAt(ingress, 'spec')
  const errors: FieldError[] = []
  const className = spec['ingressClassName']
  const annotation = ingress.metadata.annotations?.[ingressClassAnnotation]
  const hasBothClasses = annotation !== undefined && className !== undefined
  // The API server checks this only on creation.
  if (!old && hasBothClasses && annotation !== className) {
    errors.push(
      invalidValue(
        `annotations.${ingressClassAnnotation}`,
        annotation,
        'must match `ingressClassName` when both are specified',
      ),
    )
  }
  const rules = objectsAt(spec, 'rules')
  if (rules.length === 0 && spec['defaultBackend'] === undefined) {
    errors.push(invalidValue('spec', spec, 'either `defaultBackend` or `rules` must be specified'))
  }
  if (spec['defaultBackend'] !== undefined) {
    errors.push(...backendErrors(objectAt(spec, 'defaultBackend'), 'spec.defaultBackend'))
  }
  objectsAt(spec, 'tls').forEach((tls, i) => {
    for (const error of tlsErrors(tls, `spec.tls[${i}]`)) errors.push(error)
  })
  rules.forEach((rule, i) => {
    errors.push(...ruleErrors(rule, `spec.rules[${i}]`))
  })
  if (typeof className === 'string') {
    const problem = subdomainProblem(className)
    if (problem !== undefined) errors.push(invalidValue('spec.ingressClassName', className, problem))
  }
  return errors
}

function tlsErrors(tls: JsonObject, field: string): FieldError[] {
  const errors: FieldError[] = []
  textsAt(tls, 'hosts').forEach((host, i) => {
    const problem = hostProblem(host)
    if (problem !== undefined) errors.push(invalidValue(`${field}.hosts[${i}]`, host, problem))
  })
  const secretName = textAt(tls, 'secretName')
  const problem = secretName === '' ? undefined : subdomainProblem(secretName)
  if (problem !== undefined) errors.push(invalidValue(`${field}.secretName`, secretName, problem))
  return errors
}

function hostProblem(host: string): string | undefined {
  if (!host.includes('*')) return subdomainProblem(host)
  const isWildcard = host.startsWith('*.') && subdomainProblem(host.slice(2)) === undefined
  return isWildcard
    ? undefined
    : "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character (e.g. '*.example.com', regex used for validation is '\\*\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
}

function ruleErrors(rule: JsonObject, field: string): FieldError[] {
  const host = textAt(rule, 'host')
  const errors: FieldError[] = []
  if (host !== '') {
    const problem = parseIp(host) ? 'must be a DNS name, not an IP address' : hostProblem(host)
    if (problem !== undefined) errors.push(invalidValue(`${field}.host`, host, problem))
  }
  if (rule['http'] === undefined) return errors
  const paths = objectsAt(objectAt(rule, 'http'), 'paths')
  if (paths.length === 0) errors.push(requiredField(`${field}.http.paths`))
  paths.forEach((httpPath, i) => {
    errors.push(...pathErrors(httpPath, `${field}.http.paths[${i}]`))
  })
  return errors
}

// What the URL path of an `Exact` or `Prefix` rule must not contain or end with.
const badSequences = ['//', '/./', '/../', '%2f', '%2F']
const badSuffixes = ['/..', '/.']

function pathErrors(entry: JsonObject, field: string): FieldError[] {
  const urlPath = textAt(entry, 'path')
  const type = entry['pathType']
  const errors: FieldError[] = []
  const rejectPath = (detail: string): void => {
    errors.push(invalidValue(`${field}.path`, urlPath, detail))
  }
  if (type === undefined || type === null) errors.push(requiredField(`${field}.pathType`, 'pathType must be specified'))
  else if (type === 'Exact' || type === 'Prefix') {
    if (!urlPath.startsWith('/')) rejectPath('must be an absolute path')
    for (const sequence of badSequences) if (urlPath.includes(sequence)) rejectPath(`must not contain '${sequence}'`)
    for (const suffix of badSuffixes) if (urlPath.endsWith(suffix)) rejectPath(`cannot end with '${suffix}'`)
  } else if (type === 'ImplementationSpecific') {
    if (urlPath !== '' && !urlPath.startsWith('/')) rejectPath('must be an absolute path')
  } else errors.push(unsupportedValue(`${field}.pathType`, type, pathTypes))
  return [...errors, ...backendErrors(objectAt(entry, 'backend'), `${field}.backend`)]
}

function backendErrors(backend: JsonObject, field: string): FieldError[] {
  const hasResource = backend['resource'] !== undefined
  const hasService = backend['service'] !== undefined
  if (hasResource && hasService) {
    return [invalidValue(field, '', 'cannot set both resource and service backends')]
  }
  if (hasResource) {
    const resource = objectAt(backend, 'resource')
    return ['kind', 'name']
      .filter((key) => textAt(resource, key) === '')
      .map((key) => requiredField(`${field}.resource.${key}`))
  }
  if (!hasService) return [invalidValue(field, '', 'resource or service backend is required')]
  const service = objectAt(backend, 'service')
  return [...serviceNameErrors(textAt(service, 'name'), field), ...servicePortErrors(objectAt(service, 'port'), field)]
}

function serviceNameErrors(name: string, backendField: string): FieldError[] {
  const field = `${backendField}.service.name`
  if (name === '') return [requiredField(field)]
  const problem = dnsLabelProblem(name)
  return problem === undefined ? [] : [invalidValue(field, name, problem)]
}

function servicePortErrors(port: JsonObject, backendField: string): FieldError[] {
  const field = `${backendField}.service.port`
  const name = textAt(port, 'name')
  // As in the API server, the port number 0 counts as absent.
  const number = numberAt(port, 'number') || undefined
  if (number === undefined) {
    if (name === '') return [requiredField(backendField, 'port name or number is required')]
    return portNameProblems(name).map((problem) => invalidValue(`${field}.name`, name, problem))
  }
  if (name !== '') return [invalidValue(backendField, '', 'cannot set both port name & port number')]
  if (number >= 1 && number <= 65535) return []
  return [invalidValue(`${field}.number`, number, 'must be between 1 and 65535, inclusive')]
}

/** Validates an IngressClass. For an update, it checks only that `spec.controller` equals that of `old`. */
export function validateIngressClass(object: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  const spec = objectAt(object, 'spec')
  const controller = textAt(spec, 'controller')
  if (old) {
    const isUnchanged = controller === textAt(objectAt(old, 'spec'), 'controller')
    return isUnchanged ? [] : [invalidValue('spec.controller', controller, 'field is immutable')]
  }
  const errors: FieldError[] = []
  if (controller === '') errors.push(requiredField('spec.controller'))
  else if (!/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?\/[^\s]+$/.test(controller)) {
    errors.push(invalidValue('spec.controller', controller, 'must be a domain-prefixed path (such as "acme.io/foo")'))
  }
  const parameters = objectAt(spec, 'parameters')
  if (parameters['scope'] === 'Namespace' && textAt(parameters, 'namespace') === '') {
    errors.push(requiredField('spec.parameters.namespace', "`parameters.scope` is set to 'Namespace'"))
  }
  return errors
}
