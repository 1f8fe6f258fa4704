// Reads the two parts of a CustomResourceDefinition's version that name fields by JSONPath: `selectableFields`, for
// field selectors, and `additionalPrinterColumns`, for the table of `kubectl get`.

import { type ApiObject, type Json, type JsonObject, objectsAt, textAt } from '@kubewire/kube-model/internal/api'
import { ageColumn, nameColumn, printAge, type TableColumn } from '../kinds/columns.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { readJsonPath } from './json-path.ts'

/** Maps each name for field selectors (`spec.color` for the path `.spec.color`) to a function that reads the field. */
export function selectableFieldsOf(version: JsonObject): ApiKind['selectableFields'] {
  const readers = objectsAt(version, 'selectableFields').map(({ jsonPath }) => [
    String(jsonPath).replace(/^\./, ''),
    (object: ApiObject) => printValue(readJsonPath(object, String(jsonPath))),
  ])
  return Object.fromEntries(readers) as ApiKind['selectableFields']
}

/** Returns the name column, followed by the declared columns or, if there are none, by the age. */
export function printerColumnsOf(version: JsonObject): readonly TableColumn[] {
  const columns = objectsAt(version, 'additionalPrinterColumns')
  if (columns.length === 0) return [nameColumn, ageColumn]
  return [nameColumn, ...columns.map(columnOf)]
}

function columnOf(column: JsonObject): TableColumn {
  const type = textAt(column, 'type')
  const path = textAt(column, 'jsonPath')
  return {
    name: textAt(column, 'name'),
    type,
    ...(textAt(column, 'format') === '' ? {} : { format: textAt(column, 'format') }),
    priority: typeof column['priority'] === 'number' ? column['priority'] : 0,
    cell: (object, nowMs) => {
      const value = readJsonPath(object, path)
      if (type === 'date') return printAge(value, nowMs)
      if (type === 'integer' || type === 'number' || type === 'boolean') return value ?? null
      return value === undefined ? '' : printValue(value)
    },
  }
}

function printValue(value: Json | undefined): string {
  if (value === undefined || value === null) return ''
  return typeof value === 'object' ? JSON.stringify(value) : String(value)
}
