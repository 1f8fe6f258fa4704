// Converts objects to the `Table` format that `kubectl get` requests, and to `PartialObjectMetadata`.

import type { ApiObject, JsonObject } from '@kubewire/kube-model/internal/api'
import type { ApiKind } from '../kinds/define-kind.ts'

/** The `includeObject` query parameter, which selects how much of the object each row contains. */
export type IncludeObject = 'Metadata' | 'Object' | 'None'

/**
 * Builds a `Table` with one row for each object.
 *
 * @param metadata - the table's own list metadata, such as its `resourceVersion`
 * @param options.version - the `meta.k8s.io` version that the client requested
 * @param options.sendsColumnDefinitions - false for the events of a watch after the first
 * @param options.nowMs - the time for computing ages
 */
export function buildTable(
  kind: ApiKind,
  objects: readonly ApiObject[],
  metadata: JsonObject,
  options: {
    readonly version: string
    readonly includeObject: IncludeObject
    readonly sendsColumnDefinitions: boolean
    readonly nowMs: number
  },
): JsonObject {
  const { version, includeObject, sendsColumnDefinitions, nowMs } = options
  return {
    kind: 'Table',
    apiVersion: `meta.k8s.io/${version}`,
    metadata,
    columnDefinitions: sendsColumnDefinitions
      ? kind.columns.map(({ name, type, format = '', priority = 0 }) => ({
          name,
          type,
          format,
          description: '',
          priority,
        }))
      : null,
    rows: objects.map((object) => ({
      cells: kind.columns.map((column) => column.cell(object, nowMs)),
      object: rowObject(object, includeObject, version),
    })),
  }
}

function rowObject(object: ApiObject, includeObject: IncludeObject, version: string): JsonObject | null {
  if (includeObject === 'None') return null
  return includeObject === 'Object' ? object : toPartialObjectMetadata(object, version)
}

/** Returns the object as `PartialObjectMetadata`. `version` is that of the `meta.k8s.io` group, such as `v1`. */
export function toPartialObjectMetadata(object: ApiObject, version: string): JsonObject {
  return { kind: 'PartialObjectMetadata', apiVersion: `meta.k8s.io/${version}`, metadata: object.metadata }
}
