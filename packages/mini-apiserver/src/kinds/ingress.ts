// Defines the Ingress and IngressClass kinds, with their defaults, validation and `kubectl get` columns. Source:
// kube-apiserver 1.37 `pkg/apis/networking/validation` and the DefaultIngressClass admission plugin.

import { compareText, parseIp } from '@kubewire/kube-model'
import {
  type ApiObject,
  ingressClassAnnotation,
  invalidValue,
  type JsonObject,
  objectAt,
  objectsAt,
  subdomainProblem,
  textAt,
  validateIngress,
  validateIngressClass,
} from '@kubewire/kube-model/internal/api'
import type { FieldError } from '../api-status.ts'
import { ageColumn, nameColumn } from './columns.ts'
import { type ApiKind, defineKind } from './define-kind.ts'
import type { WriteContext } from './write-context.ts'

const defaultClassAnnotation = 'ingressclass.kubernetes.io/is-default-class'

// Resets the status of a new Ingress. If it has neither `ingressClassName` nor the `kubernetes.io/ingress.class`
// annotation, it gets the default IngressClass. Of several defaults, the newest wins, and then the first by name.
function prepareIngressCreate(ingress: ApiObject, context: WriteContext): void {
  const spec = objectAt(ingress, 'spec')
  // `objectAt` returns an empty object for a missing field, so this adds `spec` if the Ingress lacks it.
  ingress['spec'] = spec
  ingress['status'] = { loadBalancer: {} }
  if (spec['ingressClassName'] !== undefined || ingress.metadata.annotations?.[ingressClassAnnotation] !== undefined)
    return
  const defaults = context
    .listStored('ingressclasses.networking.k8s.io')
    .filter(({ metadata }) => metadata.annotations?.[defaultClassAnnotation] === 'true')
    .sort(
      (a, b) =>
        compareText(b.metadata.creationTimestamp ?? '', a.metadata.creationTimestamp ?? '') ||
        compareText(a.metadata.name ?? '', b.metadata.name ?? ''),
    )
  const defaultClass = defaults[0]?.metadata.name
  if (defaultClass !== undefined) ingress['spec'] = { ingressClassName: defaultClass, ...spec }
}

function validateIngressStatus(ingress: ApiObject): FieldError[] {
  const entries = objectsAt(objectAt(objectAt(ingress, 'status'), 'loadBalancer'), 'ingress')
  return entries.flatMap((entry, i) => {
    const path = `status.loadBalancer.ingress[${i}]`
    const [ip, hostname] = [textAt(entry, 'ip'), textAt(entry, 'hostname')]
    const causes: FieldError[] = []
    if (ip !== '' && !parseIp(ip)) {
      causes.push(invalidValue(`${path}.ip`, ip, 'must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)'))
    }
    if (hostname === '') return causes
    const problem = subdomainProblem(hostname)
    if (problem !== undefined) causes.push(invalidValue(`${path}.hostname`, hostname, problem))
    if (parseIp(hostname))
      causes.push(invalidValue(`${path}.hostname`, hostname, 'must be a DNS name, not an IP address'))
    return causes
  })
}

function printHosts(ingress: ApiObject): string {
  const hosts = objectsAt(objectAt(ingress, 'spec'), 'rules')
    .map((rule) => textAt(rule, 'host'))
    .filter((host) => host !== '')
  if (hosts.length === 0) return '*'
  return hosts.length > 3 ? `${hosts.slice(0, 3).join(',')} + ${hosts.length - 3} more...` : hosts.join(',')
}

function printAddresses(ingress: ApiObject): string {
  return objectsAt(objectAt(objectAt(ingress, 'status'), 'loadBalancer'), 'ingress')
    .map((entry) => textAt(entry, 'ip') || textAt(entry, 'hostname'))
    .join(',')
}

/** Ingress (networking.k8s.io/v1). */
export const ingress: ApiKind = defineKind({
  group: 'networking.k8s.io',
  kind: 'Ingress',
  plural: 'ingresses',
  shortNames: ['ing'],
  goTypeName: 'networking.Ingress',
  hasStatusSubresource: true,
  hasGeneration: true,
  columns: [
    nameColumn,
    {
      name: 'Class',
      type: 'string',
      cell: (object) =>
        textAt(objectAt(object, 'spec'), 'ingressClassName') ||
        object.metadata.annotations?.[ingressClassAnnotation] ||
        '<none>',
    },
    { name: 'Hosts', type: 'string', cell: printHosts },
    { name: 'Address', type: 'string', cell: printAddresses },
    {
      name: 'Ports',
      type: 'string',
      cell: (object) => (objectsAt(objectAt(object, 'spec'), 'tls').length > 0 ? '80, 443' : '80'),
    },
    ageColumn,
  ],
  strategy: {
    prepareCreate: prepareIngressCreate,
    validate: validateIngress,
    validateStatus: validateIngressStatus,
    warningsFor: ({ metadata }) =>
      metadata.annotations?.[ingressClassAnnotation] === undefined
        ? []
        : [`annotation "${ingressClassAnnotation}" is deprecated, please use 'spec.ingressClassName' instead`],
  },
})

/** IngressClass (networking.k8s.io/v1). */
export const ingressClass: ApiKind = defineKind({
  group: 'networking.k8s.io',
  kind: 'IngressClass',
  plural: 'ingressclasses',
  goTypeName: 'networking.IngressClass',
  isNamespaced: false,
  hasGeneration: true,
  columns: [
    nameColumn,
    { name: 'Controller', type: 'string', cell: (object) => textAt(objectAt(object, 'spec'), 'controller') },
    { name: 'Parameters', type: 'string', cell: printParameters },
    ageColumn,
  ],
  strategy: {
    setDefaults: (object) => {
      const parameters = objectAt(object, 'spec')['parameters'] as JsonObject | undefined
      if (parameters) parameters['scope'] ??= 'Cluster'
    },
    validate: validateIngressClass,
  },
})

function printParameters(object: ApiObject): string {
  const parameters = objectAt(objectAt(object, 'spec'), 'parameters')
  if (textAt(parameters, 'kind') === '') return '<none>'
  const group = textAt(parameters, 'apiGroup')
  return `${textAt(parameters, 'kind')}${group === '' ? '' : `.${group}`}/${textAt(parameters, 'name')}`
}
