// A scenario file → its area and its data, or what is wrong with it, with the line. A misspelt key is an error: it would
// be a question that nobody asks.

import { basename, dirname } from 'node:path'
import type { CaseFile } from '@kubewire/kube-model/cases'
import { parseYaml } from '@kubewire/kube-model/manifest'
import { decodeValue, isMapping, printMisfit } from '@kubewire/manifests/internal'
import { type CaseArea, caseAreas } from './case-areas.ts'

/** A file that can be run, before its manifests are read. */
export interface ReadableCase {
  readonly file: CaseFile
  readonly area: CaseArea
  /** Files and folders whose objects the cluster begins with, as they are written. */
  readonly manifests: readonly string[]
  /** In their place, an environment of the nearest kubewire.yaml. */
  readonly environment?: string | undefined
}

/** What is wrong with a file, each with its place. */
export interface CaseFaults {
  readonly faults: readonly string[]
}

/** Reads one file; every fault is found at once. */
export function readCase(path: string, text: string): ReadableCase | CaseFaults {
  const parsed = parseYaml(text)
  if ('error' in parsed) return { faults: [`${path}:${parsed.line}: expected YAML: ${parsed.error}`] }
  const { value } = parsed
  if (!isMapping(value)) return { faults: [`${path}:1: expected a mapping of keys`] }
  const area = caseAreas.find(({ claims }) => claims(withCluster(value)))
  if (area === undefined) return { faults: [`${path}:1: ${whatIsAsked}, found ${keysOf(value)}`] }
  const decoded = decodeValue(area.schema, value)
  if ('misfits' in decoded)
    return {
      faults: decoded.misfits
        .toSorted((a, b) => parsed.lineOf(a.path) - parsed.lineOf(b.path))
        .map((one) => printMisfit(path, parsed, one)),
    }
  const { manifests = [], environment, ...data } = decoded.value
  if (environment !== undefined && manifests.length > 0)
    return { faults: [`${path}:${parsed.lineOf(['environment'])}: expected manifests or an environment, found both`] }
  const file = { path, suite: dirname(path), name: basename(path).replace(/\.ya?ml$/, ''), data }
  return { file, area, manifests, environment }
}

const whatIsAsked =
  'expected connections, queries (dns), config with a nodeName (proxy), or requests and a cluster or manifests (ingress)'

// An Ingress scenario is told by its cluster, which may come from manifests alone.
function withCluster(data: { readonly [key: string]: unknown }): CaseFile['data'] {
  return 'cluster' in data ? data : { ...data, cluster: [] }
}

function keysOf(data: object): string {
  return Object.keys(data).slice(0, 8).join(', ') || 'none'
}
