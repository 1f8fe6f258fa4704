// Parses and validates a scenario file for `kubewire test`, and detects its area (connections, dns, proxy or ingress).
// A scenario, called a "case" in the code, is a YAML file with assertions about a cluster. An unknown key is an error,
// because a misspelt assertion would otherwise be skipped silently.

import { basename, dirname } from 'node:path'
import type { CaseFile } from '@kubewire/kube-model/cases'
import { parseYaml } from '@kubewire/kube-model/manifest'
import { decodeValue, isMapping, printSchemaError } from '@kubewire/manifests/internal'
import { type CaseArea, caseAreas } from './case-areas.ts'

/** A valid scenario file whose manifests have not been read yet. */
export interface ParsedCase {
  /** The scenario's path, name and remaining keys. Its `suite` is the directory that contains it. */
  readonly file: CaseFile
  readonly area: CaseArea
  /** The files and directories that contain the cluster's initial objects, as written in the scenario. */
  readonly manifestPaths: readonly string[]
  /** An alternative to `manifests`: an environment (a named set of manifests) of the nearest kubewire.yaml. */
  readonly environmentName?: string | undefined
}

/** The validation errors of a file. Each message starts with `path:line`. */
export interface CaseErrors {
  readonly errors: readonly string[]
}

/** Parses the text of one scenario file. All schema errors are returned together, in line order. */
export function parseCase(path: string, text: string): ParsedCase | CaseErrors {
  const parsed = parseYaml(text)
  if ('error' in parsed) return { errors: [`${path}:${parsed.line}: expected YAML: ${parsed.error}`] }
  const { value } = parsed
  if (!isMapping(value)) return { errors: [`${path}:1: expected a mapping of keys`] }
  const area = caseAreas.find(({ matches }) => matches(withCluster(value)))
  if (area === undefined) return { errors: [`${path}:1: ${expectedKeysMessage}, found ${printFirstKeys(value)}`] }
  const decoded = decodeValue(area.schema, value)
  // `errors` are the schema violations. The `path` of each is a list of keys within the YAML document.
  if ('errors' in decoded)
    return {
      errors: decoded.errors
        .toSorted((a, b) => parsed.lineOf(a.path) - parsed.lineOf(b.path))
        .map((error) => printSchemaError(path, parsed, error)),
    }
  const { manifests: manifestPaths = [], environment: environmentName, ...data } = decoded.value
  if (environmentName !== undefined && manifestPaths.length > 0)
    return { errors: [`${path}:${parsed.lineOf(['environment'])}: expected manifests or an environment, found both`] }
  const file = { path, suite: dirname(path), name: basename(path).replace(/\.ya?ml$/, ''), data }
  return { file, area, manifestPaths, environmentName }
}

/** Reports whether any document of a text, valid or not, has a top-level key with assertions. */
export const hasAssertionKey = (text: string): boolean =>
  /(?:^|^\{(?:.*,)? *)["']?(?:connections|isolated|requireLogin|queries|flows|chains|ruleset|requests|admission|flagErrors|steps)["']? *:/m.test(
    text,
  )

/** Reports whether a text is meant as a scenario, even if the key of its assertions is misspelt. */
export function resemblesScenario(text: string): boolean {
  if (hasAssertionKey(text)) return true
  const parsed = parseYaml(text)
  if ('error' in parsed) return /^scenario:/m.test(text)
  const { value } = parsed
  if (!isMapping(value) || 'apiVersion' in value) return false
  const { scenario, manifests } = value
  // Helm values may have `manifests` too, but theirs are objects or blocks of YAML.
  const isPath = (item: unknown): boolean => typeof item === 'string' && !item.includes('\n')
  const isAssertion = (item: unknown): boolean =>
    isMapping(item) && ('expect' in item || /^(?:https?:\/\/|[a-z]+\/[\w.-])/.test(String(item['to'])))
  return (
    typeof scenario === 'string' ||
    (Array.isArray(manifests) && manifests.some(isPath)) ||
    Object.values(value).some((list) => Array.isArray(list) && list.some(isAssertion))
  )
}

const expectedKeysMessage =
  'expected connections, queries (dns), config with a nodeName (proxy), or requests and a cluster or manifests (ingress)'

// Adds an empty `cluster` key for area detection. An ingress scenario is recognized by that key, but may omit it when
// all its objects come from manifests.
function withCluster(data: { readonly [key: string]: unknown }): CaseFile['data'] {
  return 'cluster' in data ? data : { ...data, cluster: [] }
}

/** Lists the first few keys, for an error message. */
function printFirstKeys(data: object): string {
  return Object.keys(data).slice(0, 8).join(', ') || 'none'
}
