// Defines the Service kind and its `kubectl get` columns. Defaults and validation come from the kube-model package, and
// the allocation of cluster IPs and node ports from `service-allocation.ts`.
// Source: kube-apiserver 1.37 `pkg/registry/core/service`, `pkg/apis/core/validation` (Service).

import {
  type ApiObject,
  dnsLabelProblem,
  numberAt,
  objectAt,
  objectsAt,
  serviceWarnings,
  setServiceDefaults,
  textAt,
  textsAt,
  validateService,
  validateServiceStatus,
} from '@kubewire/kube-model/internal/api'
import { ageColumn, nameColumn, type TableColumn } from './columns.ts'
import { type ApiKind, defineKind } from './define-kind.ts'
import { allocateService } from './service-allocation.ts'
import { prepareServiceUpdate } from './service-update.ts'

// On a status write to a LoadBalancer Service, defaults `ipMode` to `VIP` for each load balancer address with an IP.
// COMPAT: kube-apiserver takes the Service type from the request body, not from the stored object.
function prepareServiceStatus(service: ApiObject, _old: ApiObject, _context: unknown, requestBody: ApiObject): void {
  const balancer = objectAt(objectAt(service, 'status'), 'loadBalancer')
  if (textAt(objectAt(requestBody, 'spec'), 'type') !== 'LoadBalancer') return
  for (const entry of objectsAt(balancer, 'ingress')) if (textAt(entry, 'ip') !== '') entry['ipMode'] ??= 'VIP'
}

/** Returns the `EXTERNAL-IP` column of `kubectl get`. */
function printExternalIps(service: ApiObject): string {
  const spec = objectAt(service, 'spec')
  const external = textsAt(spec, 'externalIPs')
  const balancer = objectsAt(objectAt(objectAt(service, 'status'), 'loadBalancer'), 'ingress')
  const balancerAddresses = balancer.map((entry) => textAt(entry, 'ip') || textAt(entry, 'hostname'))
  if (textAt(spec, 'type') === 'ExternalName') return textAt(spec, 'externalName')
  const all = [...balancerAddresses, ...external]
  if (all.length > 0) return all.join(',')
  return textAt(spec, 'type') === 'LoadBalancer' ? '<pending>' : '<none>'
}

function printPorts(service: ApiObject): string {
  const ports = objectsAt(objectAt(service, 'spec'), 'ports').map((port) => {
    const nodePort = numberAt(port, 'nodePort')
    return `${numberAt(port, 'port')}${nodePort ? `:${nodePort}` : ''}/${textAt(port, 'protocol')}`
  })
  return ports.length === 0 ? '<none>' : ports.join(',')
}

function printSelectorOf(service: ApiObject): string {
  const pairs = Object.entries(objectAt(objectAt(service, 'spec'), 'selector')).map(([key, value]) => `${key}=${value}`)
  return pairs.length === 0 ? '<none>' : pairs.sort().join(',')
}

const specText = (key: string) => (object: ApiObject) => textAt(objectAt(object, 'spec'), key)

const columns: readonly TableColumn[] = [
  nameColumn,
  { name: 'Type', type: 'string', cell: specText('type') },
  { name: 'Cluster-IP', type: 'string', cell: (object) => specText('clusterIP')(object) || '<none>' },
  { name: 'External-IP', type: 'string', cell: printExternalIps },
  { name: 'Port(s)', type: 'string', cell: printPorts },
  ageColumn,
  { name: 'Selector', type: 'string', priority: 1, cell: printSelectorOf },
]

/** Service (v1). */
export const service: ApiKind = defineKind({
  kind: 'Service',
  plural: 'services',
  shortNames: ['svc'],
  categories: ['all'],
  goTypeName: 'core.Service',
  hasStatusSubresource: true,
  isCreatedByPut: true,
  deleteReturnsObject: true,
  selectableFields: { 'spec.clusterIP': specText('clusterIP'), 'spec.type': specText('type') },
  columns,
  strategy: {
    prepareCreate: (object) => {
      object['status'] = { loadBalancer: {} }
      const spec = objectAt(object, 'spec')
      const clusterIp = textAt(spec, 'clusterIP')
      if (spec['clusterIPs'] === undefined && clusterIp !== '') spec['clusterIPs'] = [clusterIp]
    },
    prepareUpdate: (object, old) => prepareServiceUpdate(object, old),
    prepareStatus: prepareServiceStatus,
    setDefaults: setServiceDefaults,
    validate: validateService,
    validateStatus: validateServiceStatus,
    allocate: allocateService,
    warningsFor: serviceWarnings,
    // `dnsLabelProblem` checks the length too, but its message says "bytes" instead of "characters".
    validateName: (name) => (name.length > 63 ? 'must be no more than 63 characters' : dnsLabelProblem(name)),
  },
})
