// The type of a `kubectl get` column, and the `NAME` and `AGE` columns that most kind definitions share.

import type { ApiObject, Json } from '@kubewire/kube-model/internal/api'

/** A column of `kubectl get`. */
export interface TableColumn {
  readonly name: string
  readonly type: string
  readonly format?: string
  /** 0 is always shown, and 1 only with `-o wide`. */
  readonly priority?: number
  readonly cell: (object: ApiObject, nowMs: number) => Json
}

/** The `NAME` column of `kubectl get`. */
export const nameColumn: TableColumn = {
  name: 'Name',
  type: 'string',
  format: 'name',
  cell: (object) => object.metadata.name ?? '',
}

/** The `AGE` column of `kubectl get`. */
export const ageColumn: TableColumn = {
  name: 'Age',
  type: 'string',
  cell: (object, nowMs) => printAge(object.metadata.creationTimestamp, nowMs),
}

/** Formats the time since a timestamp as kubectl does, such as `5m30s` (apimachinery `duration.HumanDuration`). */
export function printAge(since: Json | undefined, nowMs: number): string {
  const startMs = typeof since === 'string' ? Date.parse(since) : Number.NaN
  if (Number.isNaN(startMs)) return '<unknown>'
  const seconds = Math.max(0, Math.floor((nowMs - startMs) / 1000))
  if (seconds < 120) return `${seconds}s`
  const minutes = Math.floor(seconds / 60)
  if (minutes < 10) return printTwoUnits(minutes, 'm', seconds % 60, 's')
  if (minutes < 180) return `${minutes}m`
  const hours = Math.floor(minutes / 60)
  if (hours < 8) return printTwoUnits(hours, 'h', minutes % 60, 'm')
  if (hours < 48) return `${hours}h`
  const days = Math.floor(hours / 24)
  if (days < 8) return printTwoUnits(days, 'd', hours % 24, 'h')
  if (days < 730) return `${days}d`
  const years = Math.floor(days / 365)
  return years < 8 ? printTwoUnits(years, 'y', days % 365, 'd') : `${years}y`
}

function printTwoUnits(big: number, bigUnit: string, small: number, smallUnit: string): string {
  return small === 0 ? `${big}${bigUnit}` : `${big}${bigUnit}${small}${smallUnit}`
}
