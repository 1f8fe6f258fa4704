// Defines the Node kind and its `kubectl get` columns. A new Node keeps the status that it was created with, and gets
// the not-ready taint.

import { type ApiObject, objectAt, objectsAt, textAt, textsAt } from '@kubewire/kube-model/internal/api'
import { ageColumn, nameColumn, type TableColumn } from './columns.ts'
import { type ApiKind, defineKind, statusSubresource } from './define-kind.ts'

const notReadyTaintKey = 'node.kubernetes.io/not-ready'

// Adds the not-ready taint to a new Node. For a kind that has its own `prepareCreate`, the create handler does not
// reset the status, which is why a Node keeps it.
function prepareCreate(node: ApiObject): void {
  const spec = objectAt(node, 'spec')
  // `objectAt` returns a new `{}` if the field is missing, so attach the result to the Node.
  node['spec'] = spec
  const taints = objectsAt(spec, 'taints')
  if (taints.some((taint) => taint['key'] === notReadyTaintKey)) return
  spec['taints'] = [...taints, { key: notReadyTaintKey, effect: 'NoSchedule' }]
}

// Defaults `spec.podCIDRs` from `spec.podCIDR`.
function setNodeDefaults(node: ApiObject): void {
  const spec = objectAt(node, 'spec')
  const podCidr = textAt(spec, 'podCIDR')
  if (podCidr !== '' && textsAt(spec, 'podCIDRs').length === 0) spec['podCIDRs'] = [podCidr]
}

function statusCell(node: ApiObject): string {
  const ready = objectsAt(objectAt(node, 'status'), 'conditions').find((condition) => condition['type'] === 'Ready')
  let status = 'Unknown'
  if (ready !== undefined) status = ready['status'] === 'True' ? 'Ready' : 'NotReady'
  return objectAt(node, 'spec')['unschedulable'] === true ? `${status},SchedulingDisabled` : status
}

function rolesCell({ metadata }: ApiObject): string {
  const prefix = 'node-role.kubernetes.io/'
  const roles = Object.keys(metadata.labels ?? {}).flatMap((key) =>
    key.startsWith(prefix) ? [key.slice(prefix.length)] : [],
  )
  return roles.length === 0 ? '<none>' : roles.sort().join(',')
}

function addressCell(type: string): (node: ApiObject) => string {
  return (node) => {
    const entry = objectsAt(objectAt(node, 'status'), 'addresses').find((address) => address['type'] === type)
    return textAt(entry, 'address') || '<none>'
  }
}

const nodeInfoCell = (key: string) => (node: ApiObject) => textAt(objectAt(objectAt(node, 'status'), 'nodeInfo'), key)
// Priority 1 makes `kubectl get` show a column only with `-o wide`.
const wideColumn = (name: string, cell: (node: ApiObject) => string): TableColumn => ({
  name,
  type: 'string',
  priority: 1,
  cell: (node) => cell(node) || '<unknown>',
})

/** Node (v1). */
export const node: ApiKind = defineKind({
  kind: 'Node',
  plural: 'nodes',
  shortNames: ['no'],
  goTypeName: 'core.Node',
  isNamespaced: false,
  subresources: [statusSubresource],
  // Field selectors can use `metadata.name` and this field, but not `metadata.namespace`.
  selectableFields: { 'spec.unschedulable': (object) => String(objectAt(object, 'spec')['unschedulable'] === true) },
  isNamespaceSelectable: false,
  columns: [
    nameColumn,
    { name: 'Status', type: 'string', cell: statusCell },
    { name: 'Roles', type: 'string', cell: rolesCell },
    ageColumn,
    { name: 'Version', type: 'string', cell: nodeInfoCell('kubeletVersion') },
    wideColumn('Internal-IP', addressCell('InternalIP')),
    wideColumn('External-IP', addressCell('ExternalIP')),
    wideColumn('OS-Image', nodeInfoCell('osImage')),
    wideColumn('Kernel-Version', nodeInfoCell('kernelVersion')),
    wideColumn('Container-Runtime', nodeInfoCell('containerRuntimeVersion')),
  ],
  strategy: { prepareCreate, setDefaults: setNodeDefaults },
})
