// Validates Ingresses and IngressClasses as kube-apiserver 1.37 does (`pkg/apis/networking/validation`), for
// mini-apiserver and the manifest checks.

import { deepEqual } from '../deep-equal.ts'
import { parseIp } from '../ip.ts'
import type { ApiObject } from './api-object.ts'
import { type FieldError, invalidValue, notSupported, required } from './field-error.ts'
import { type JsonObject, numberAt, objectAt, objectsAt, textAt, textsAt } from './json.ts'
import { dnsLabelProblem, subdomainProblem } from './validate-meta.ts'
import { portNameProblems } from './validate-service.ts'

/** The deprecated annotation that `spec.ingressClassName` replaces. */
export const classAnnotation = 'kubernetes.io/ingress.class'
const pathTypes = ['Exact', 'ImplementationSpecific', 'Prefix']

/**
 * Validates an Ingress. `old` is the stored version, for an update. The unused second parameter gives the function the
 * signature of mini-apiserver's validators.
 */
export function validateIngress(ingress: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  const spec = objectAt(ingress, 'spec')
  const causes: FieldError[] = []
  const className = spec['ingressClassName']
  const annotation = ingress.metadata.annotations?.[classAnnotation]
  // The API server checks this only on creation.
  if (!old && annotation !== undefined && className !== undefined && annotation !== className) {
    causes.push(
      invalidValue(
        `annotations.${classAnnotation}`,
        annotation,
        'must match `ingressClassName` when both are specified',
      ),
    )
  }
  const rules = objectsAt(spec, 'rules')
  if (rules.length === 0 && spec['defaultBackend'] === undefined) {
    causes.push(invalidValue('spec', spec, 'either `defaultBackend` or `rules` must be specified'))
  }
  if (spec['defaultBackend'] !== undefined) {
    causes.push(...backendCauses(objectAt(spec, 'defaultBackend'), 'spec.defaultBackend'))
  }
  objectsAt(spec, 'tls').forEach((tls, i) => {
    textsAt(tls, 'hosts').forEach((host, j) => {
      const problem = hostProblem(host)
      if (problem !== undefined) causes.push(invalidValue(`spec.tls[${i}].hosts[${j}]`, host, problem))
    })
    const secretName = textAt(tls, 'secretName')
    const problem = secretName === '' ? undefined : subdomainProblem(secretName)
    if (problem !== undefined) causes.push(invalidValue(`spec.tls[${i}].secretName`, secretName, problem))
  })
  rules.forEach((rule, i) => {
    causes.push(...ruleCauses(rule, `spec.rules[${i}]`))
  })
  if (typeof className === 'string') {
    const problem = subdomainProblem(className)
    if (problem !== undefined) causes.push(invalidValue('spec.ingressClassName', className, problem))
  }
  return causes
}

function hostProblem(host: string): string | undefined {
  if (!host.includes('*')) return subdomainProblem(host)
  const isWildcard = host.startsWith('*.') && subdomainProblem(host.slice(2)) === undefined
  return isWildcard
    ? undefined
    : "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character (e.g. '*.example.com', regex used for validation is '\\*\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
}

function ruleCauses(rule: JsonObject, path: string): FieldError[] {
  const host = textAt(rule, 'host')
  const causes: FieldError[] = []
  if (host !== '') {
    if (parseIp(host)) causes.push(invalidValue(`${path}.host`, host, 'must be a DNS name, not an IP address'))
    else {
      const problem = hostProblem(host)
      if (problem !== undefined) causes.push(invalidValue(`${path}.host`, host, problem))
    }
  }
  if (rule['http'] === undefined) return causes
  const paths = objectsAt(objectAt(rule, 'http'), 'paths')
  if (paths.length === 0) causes.push(required(`${path}.http.paths`))
  paths.forEach((each, i) => {
    causes.push(...pathCauses(each, `${path}.http.paths[${i}]`))
  })
  return causes
}

const badSequences = ['//', '/./', '/../', '%2f', '%2F']
const badSuffixes = ['/..', '/.']

function pathCauses(entry: JsonObject, path: string): FieldError[] {
  const text = textAt(entry, 'path')
  const type = entry['pathType']
  const causes: FieldError[] = []
  if (type === undefined || type === null) causes.push(required(`${path}.pathType`, 'pathType must be specified'))
  else if (type === 'Exact' || type === 'Prefix') {
    if (!text.startsWith('/')) causes.push(invalidValue(`${path}.path`, text, 'must be an absolute path'))
    if (text !== '') {
      for (const bad of badSequences) {
        if (text.includes(bad)) causes.push(invalidValue(`${path}.path`, text, `must not contain '${bad}'`))
      }
      for (const bad of badSuffixes) {
        if (text.endsWith(bad)) causes.push(invalidValue(`${path}.path`, text, `cannot end with '${bad}'`))
      }
    }
  } else if (type === 'ImplementationSpecific') {
    if (text !== '' && !text.startsWith('/')) {
      causes.push(invalidValue(`${path}.path`, text, 'must be an absolute path'))
    }
  } else causes.push(notSupported(`${path}.pathType`, type, pathTypes))
  return [...causes, ...backendCauses(objectAt(entry, 'backend'), `${path}.backend`)]
}

function backendCauses(backend: JsonObject, path: string): FieldError[] {
  const hasResource = backend['resource'] !== undefined
  const hasService = backend['service'] !== undefined
  if (hasResource && hasService) {
    return [invalidValue(path, '', 'cannot set both resource and service backends')]
  }
  if (hasResource) {
    const resource = objectAt(backend, 'resource')
    return ['kind', 'name']
      .filter((key) => textAt(resource, key) === '')
      .map((key) => required(`${path}.resource.${key}`))
  }
  if (!hasService) return [invalidValue(path, '', 'resource or service backend is required')]
  const service = objectAt(backend, 'service')
  const name = textAt(service, 'name')
  const causes: FieldError[] = []
  if (name === '') causes.push(required(`${path}.service.name`))
  else {
    const problem = dnsLabelProblem(name)
    if (problem !== undefined) causes.push(invalidValue(`${path}.service.name`, name, problem))
  }
  const port = objectAt(service, 'port')
  const number = numberAt(port, 'number')
  const portName = textAt(port, 'name')
  if (number && portName !== '') causes.push(invalidValue(path, '', 'cannot set both port name & port number'))
  else if (portName !== '') {
    for (const problem of portNameProblems(portName))
      causes.push(invalidValue(`${path}.service.port.name`, portName, problem))
  } else if (number) {
    if (number < 1 || number > 65535) {
      causes.push(invalidValue(`${path}.service.port.number`, number, 'must be between 1 and 65535, inclusive'))
    }
  } else causes.push(required(path, 'port name or number is required'))
  return causes
}

/** Validates an IngressClass. For an update, it checks only that `spec.controller` equals that of `old`. */
export function validateIngressClass(object: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  const spec = objectAt(object, 'spec')
  const controller = textAt(spec, 'controller')
  const causes: FieldError[] = []
  if (old) {
    const before = objectAt(old, 'spec')
    if (controller !== textAt(before, 'controller')) {
      return [invalidValue('spec.controller', controller, 'field is immutable')]
    }
    return causes
  }
  if (controller === '') causes.push(required('spec.controller'))
  else if (!/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?\/[^\s]+$/.test(controller)) {
    causes.push(invalidValue('spec.controller', controller, 'must be a domain-prefixed path (such as "acme.io/foo")'))
  }
  const parameters = spec['parameters']
  if (
    parameters !== undefined &&
    deepEqual(objectAt(spec, 'parameters')['scope'], 'Namespace') &&
    textAt(objectAt(spec, 'parameters'), 'namespace') === ''
  ) {
    causes.push(required('spec.parameters.namespace', "`parameters.scope` is set to 'Namespace'"))
  }
  return causes
}
