// The columns of `kubectl get pods`, for the kind definition in pod.ts.

import {
  type ApiObject,
  type JsonObject,
  numberAt,
  objectAt,
  objectsAt,
  textAt,
} from '@kubewire/kube-model/internal/api'
import { ageColumn, nameColumn, printAge, type TableColumn } from './columns.ts'

const statusOf = (pod: ApiObject): JsonObject => objectAt(pod, 'status')
const specOf = (pod: ApiObject): JsonObject => objectAt(pod, 'spec')

function readyCell(pod: ApiObject): string {
  const statuses = objectsAt(statusOf(pod), 'containerStatuses')
  const total = objectsAt(specOf(pod), 'containers').length
  if (statuses.length > 0) return `${statuses.filter((container) => container['ready'] === true).length}/${total}`
  // Without container statuses, the Pod's Ready condition counts for all of its containers.
  const isReady = objectsAt(statusOf(pod), 'conditions').some(
    (condition) => condition['type'] === 'Ready' && condition['status'] === 'True',
  )
  return `${isReady ? total : 0}/${total}`
}

function statusCell(pod: ApiObject): string {
  if (pod.metadata.deletionTimestamp !== undefined) return 'Terminating'
  for (const container of objectsAt(statusOf(pod), 'containerStatuses')) {
    const waiting = textAt(objectAt(objectAt(container, 'state'), 'waiting'), 'reason')
    if (waiting !== '') return waiting
  }
  return textAt(statusOf(pod), 'reason') || textAt(statusOf(pod), 'phase')
}

function restartsCell(pod: ApiObject, nowMs: number): string {
  const statuses = objectsAt(statusOf(pod), 'containerStatuses')
  const count = statuses.reduce((sum, container) => sum + (numberAt(container, 'restartCount') ?? 0), 0)
  const finishTimes = statuses
    .map((container) => textAt(objectAt(objectAt(container, 'lastState'), 'terminated'), 'finishedAt'))
    .filter((at) => at !== '')
  const last = finishTimes.sort().at(-1)
  return last === undefined || count === 0 ? String(count) : `${count} (${printAge(last, nowMs)} ago)`
}

/** Creates a column that only `kubectl get -o wide` shows. */
const wideColumn = (name: string, cell: (pod: ApiObject) => string): TableColumn => ({
  name,
  type: 'string',
  priority: 1,
  cell: (pod) => cell(pod) || '<none>',
})

export const podColumns: readonly TableColumn[] = [
  nameColumn,
  { name: 'Ready', type: 'string', cell: readyCell },
  { name: 'Status', type: 'string', cell: statusCell },
  { name: 'Restarts', type: 'string', cell: restartsCell },
  ageColumn,
  wideColumn('IP', (pod) => textAt(statusOf(pod), 'podIP')),
  wideColumn('Node', (pod) => textAt(specOf(pod), 'nodeName')),
  wideColumn('Nominated Node', (pod) => textAt(statusOf(pod), 'nominatedNodeName')),
  wideColumn('Readiness Gates', () => ''),
]
