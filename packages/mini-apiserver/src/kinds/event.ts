// Defines the two Event kinds: the older core/v1 and the newer events.k8s.io/v1. They are two views of the same
// objects, which are stored in the core/v1 form and converted by renaming fields.

import {
  type ApiObject,
  deleteUndefinedKeys,
  invalidValue,
  type JsonObject,
  objectAt,
  qualifiedNameProblem,
  requiredField,
  textAt,
} from '@kubewire/kube-model/internal/api'
import type { FieldError } from '../api-status.ts'
import { printAge, type TableColumn } from './columns.ts'
import { type ApiKind, defineKind } from './define-kind.ts'

/** Maps a core/v1 field to its name in events.k8s.io/v1, where the two differ. */
const eventsV1Names: ReadonlyMap<string, string> = new Map([
  ['involvedObject', 'regarding'],
  ['message', 'note'],
  ['source', 'deprecatedSource'],
  ['firstTimestamp', 'deprecatedFirstTimestamp'],
  ['lastTimestamp', 'deprecatedLastTimestamp'],
  ['count', 'deprecatedCount'],
  ['reportingComponent', 'reportingController'],
])
const coreV1Names: ReadonlyMap<string, string> = new Map(
  [...eventsV1Names].map(([coreName, eventsName]) => [eventsName, coreName]),
)

/** Caches the events.k8s.io/v1 form of each stored Event. */
const eventsV1Cache = new WeakMap<ApiObject, ApiObject>()

function toEventsV1(event: ApiObject): ApiObject {
  const cached = eventsV1Cache.get(event)
  if (cached) return cached
  const converted = renameFields({ ...event, apiVersion: 'events.k8s.io/v1' }, eventsV1Names)
  // These two fields are omitted when empty in events.k8s.io/v1, but are always written in core/v1.
  if (converted['reportingController'] === '') delete converted['reportingController']
  if (converted['reportingInstance'] === '') delete converted['reportingInstance']
  eventsV1Cache.set(event, Object.freeze(converted))
  return converted
}

function toCoreV1(event: ApiObject): ApiObject {
  const converted = renameFields({ ...event, apiVersion: 'v1' }, coreV1Names)
  converted['reportingComponent'] ??= ''
  converted['reportingInstance'] ??= ''
  return converted
}

function renameFields(event: ApiObject, names: ReadonlyMap<string, string>): ApiObject {
  const entries = Object.entries(event).map(([key, value]) => [names.get(key) ?? key, value])
  return deleteUndefinedKeys(Object.fromEntries(entries)) as ApiObject
}

/**
 * Checks that an Event is in the namespace of the object that it is about, or in `default` for a cluster-scoped object.
 */
function namespaceErrors(event: ApiObject, field: 'involvedObject' | 'regarding'): FieldError[] {
  const objectNamespace = textAt(objectAt(event, field), 'namespace')
  const expectedNamespace = objectNamespace || 'default'
  if (event.metadata.namespace === expectedNamespace) return []
  // The error names the core/v1 field in both APIs.
  return [invalidValue('involvedObject.namespace', objectNamespace, 'does not match event.namespace')]
}

// Both validators check only new Events. `old` is set for an update, which they accept unchecked.
function validateCoreV1(event: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  return old ? [] : namespaceErrors(event, 'involvedObject')
}

function validateEventsV1(event: ApiObject, _context: unknown, old?: ApiObject): FieldError[] {
  if (old) return []
  const causes = namespaceErrors(event, 'regarding')
  if (event['eventTime'] === undefined || event['eventTime'] === null) causes.push(requiredField('eventTime'))
  else causes.push(...reporterErrors(event))
  const type = textAt(event, 'type')
  if (type !== 'Normal' && type !== 'Warning') causes.push(invalidValue('type', '', `has invalid value: ${type}`))
  return causes
}

/** Checks the fields of an events.k8s.io/v1 Event that say who reported it, what was done and why. */
function reporterErrors(event: ApiObject): FieldError[] {
  const causes: FieldError[] = []
  const controller = textAt(event, 'reportingController')
  if (controller === '') causes.push(requiredField('reportingController'))
  else {
    const problem = qualifiedNameProblem(controller)
    if (problem !== undefined) causes.push(invalidValue('reportingController', controller, problem))
  }
  for (const key of ['reportingInstance', 'action', 'reason'])
    if (textAt(event, key) === '') causes.push(requiredField(key))
  return causes
}

/**
 * Returns the fields that a field selector can use, each with a function that reads it from an Event. `objectField`
 * also identifies the API: `involvedObject` for core/v1, and `regarding` for events.k8s.io/v1.
 */
function buildSelectableFields(objectField: 'involvedObject' | 'regarding'): {
  [field: string]: (event: ApiObject) => string
} {
  const fields = ['kind', 'namespace', 'name', 'uid', 'apiVersion', 'resourceVersion', 'fieldPath']
  const reporter = objectField === 'regarding' ? 'reportingController' : 'reportingComponent'
  const source = objectField === 'regarding' ? 'deprecatedSource' : 'source'
  return {
    ...Object.fromEntries(
      fields.map((key) => [`${objectField}.${key}`, (event: ApiObject) => textAt(objectAt(event, objectField), key)]),
    ),
    reason: (event) => textAt(event, 'reason'),
    type: (event) => textAt(event, 'type'),
    [reporter]: (event) => textAt(event, reporter),
    source: (event) => textAt(objectAt(event, source), 'component') || textAt(event, reporter),
  }
}

/** Returns the `kubectl get` columns. `asCoreV1` converts an Event to the form that the cells read. */
function buildColumns(asCoreV1: (event: ApiObject) => JsonObject): readonly TableColumn[] {
  const lastSeen = (event: JsonObject) =>
    event['lastTimestamp'] ?? event['firstTimestamp'] ?? event['eventTime'] ?? null
  // A column with priority 1 is shown only with `-o wide`.
  const textColumn = (
    name: string,
    print: (event: JsonObject, nowMs: number) => string,
    priority = 0,
  ): TableColumn => ({
    name,
    type: 'string',
    priority,
    cell: (event, nowMs) => print(asCoreV1(event), nowMs),
  })
  return [
    textColumn('Last Seen', (event, nowMs) => printAge(lastSeen(event), nowMs)),
    textColumn('Type', (event) => textAt(event, 'type')),
    textColumn('Reason', (event) => textAt(event, 'reason')),
    textColumn('Object', (event) => {
      const involved = objectAt(event, 'involvedObject')
      return `${textAt(involved, 'kind').toLowerCase()}/${textAt(involved, 'name')}`
    }),
    textColumn('Subobject', (event) => textAt(objectAt(event, 'involvedObject'), 'fieldPath'), 1),
    textColumn(
      'Source',
      (event) => textAt(objectAt(event, 'source'), 'component') || textAt(event, 'reportingComponent'),
      1,
    ),
    textColumn('Message', (event) => textAt(event, 'message').trim()),
    textColumn('First Seen', (event, nowMs) => printAge(event['firstTimestamp'] ?? event['eventTime'], nowMs), 1),
    { name: 'Count', type: 'string', priority: 1, cell: (event) => asCoreV1(event)['count'] ?? 1 },
    { name: 'Name', type: 'string', format: 'name', priority: 1, cell: (event) => event.metadata.name ?? '' },
  ]
}

/** Event (v1). */
export const event: ApiKind = defineKind({
  kind: 'Event',
  plural: 'events',
  shortNames: ['ev'],
  goTypeName: 'core.Event',
  collectionName: 'events',
  isCreatedByPut: true,
  selectableFields: buildSelectableFields('involvedObject'),
  columns: buildColumns((coreEvent) => coreEvent),
  strategy: { validate: validateCoreV1 },
})

/** Event (events.k8s.io/v1). */
export const eventsV1Event: ApiKind = defineKind({
  group: 'events.k8s.io',
  kind: 'Event',
  plural: 'events',
  shortNames: ['ev'],
  goTypeName: 'events.Event',
  collectionName: 'events',
  isCreatedByPut: true,
  selectableFields: buildSelectableFields('regarding'),
  columns: buildColumns(toCoreV1),
  fromStorage: toEventsV1,
  toStorage: toCoreV1,
  // Validation errors name the core Event, without the events.k8s.io group.
  kindInErrors: { group: '', kind: 'Event' },
  strategy: { validate: validateEventsV1 },
})
