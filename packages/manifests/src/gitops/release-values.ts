// A release is a directory or chart that a Flux or Argo CD object deploys. If it cannot be rendered, `kubewire diff`
// compares its inputs instead. This file computes a hash for each input, so that the diff can name those that changed.
import { relative } from 'node:path'
import type { Skipped } from '@kubewire/analysis'
import { digestOf, leafDigests, parseYamlOrKeepText } from '@kubewire/analysis/internal'
import { decodeText } from '@kubewire/kube-model/manifest'
import { fieldsOf, listOf, type UnvalidatedFields } from '../fields.ts'
import { readBytesOrHash, readLatin1 } from '../read-file.ts'
import { isMapping } from '../schema.ts'
import type { Release } from './release.ts'

/**
 * Merges values files as Helm does, with later ones taking precedence. A text that is not a YAML mapping is kept
 * under a key of its own, such as `(values file 2)`, so that its changes are still seen.
 */
export function mergeHelmValues(texts: readonly string[]): UnvalidatedFields {
  const merge = (base: unknown, override: unknown): unknown => {
    if (!isMapping(base) || !isMapping(override)) return override
    const merged = Object.entries(override).map(([key, value]) => [key, merge(base[key], value)])
    return { ...base, ...Object.fromEntries(merged) }
  }
  const layers = texts
    .map(parseYamlOrKeepText)
    .map((layer, at) => (isMapping(layer) ? layer : { [`(values file ${at + 1})`]: layer }))
  return fieldsOf(layers.reduce(merge, {}))
}

/**
 * Returns the content of files by their paths relative to `root`. YAML and JSON are parsed, so that formatting changes
 * do not count. Templates and other files stay text.
 */
export function readAndParseFiles(files: readonly string[], root: string): UnvalidatedFields {
  return Object.fromEntries(
    files.map((file) => {
      const text = /\.(?:ya?ml|json)$/.test(file) ? decodeText(readBytesOrHash(file)) : undefined
      const isParsable = text !== undefined && !text.includes('{{')
      return [relative(root, file), isParsable ? parseYamlOrKeepText(text) : readLatin1(file)]
    }),
  )
}

/**
 * Returns a hash for each of the release's values, spec fields, variables and source files, keyed by a path such as
 * `values.image.tag`. In the release, `relevantSpec` is the spec without the fields that cannot affect networking, and
 * `remoteChart` is its chart if that is not in the repository.
 *
 * @param valueTexts - its values files and inline values, in order
 * @param files - the files of its chart or kustomization, if the repository has them
 */
export function digestReleaseInputs(
  { relevantSpec, remoteChart, variables, helm }: Release,
  valueTexts: readonly string[],
  files: UnvalidatedFields,
): NonNullable<Skipped['values']> {
  const setDigests = [...(helm?.set ?? []), ...(helm?.setString ?? [])].map((pair) => [
    `set.${pair.split('=', 1)[0]}`,
    digestOf(pair),
  ])
  return {
    ...leafDigests({
      values: mergeHelmValues(valueTexts),
      spec: helm ? withoutValuesAndVersion(relevantSpec, remoteChart) : relevantSpec,
      chart: remoteChart,
      variables,
      files,
    }),
    ...Object.fromEntries(setDigests),
  }
}

/**
 * Returns the spec of a HelmRelease or Application without the values and chart version, which `digestReleaseInputs`
 * covers separately.
 */
function withoutValuesAndVersion(spec: unknown, remoteChart: Release['remoteChart']): UnvalidatedFields {
  // `values`, `valuesFrom` and `chart` are fields of a HelmRelease. `source` and `sources` are those of an Application.
  const { values: _, valuesFrom, source, sources, ...rest } = fieldsOf(spec)
  // `digestReleaseInputs` takes the chart version from `remoteChart`. If that has none, it must stay in the spec.
  const { version, ...chartWithoutVersion } = fieldsOf(fieldsOf(rest['chart'])['spec'])
  const chart =
    version !== undefined && remoteChart?.version !== undefined ? { spec: chartWithoutVersion } : rest['chart']
  return {
    ...rest,
    chart,
    valuesFrom: listOf(valuesFrom).map(fieldsOf).map(withoutNameHash),
    source: argoSourceWithoutValues(source),
    sources: listOf(sources).map(argoSourceWithoutValues),
  }
}

/**
 * Returns a `valuesFrom` entry without the content hash that kustomize appends to a ConfigMap's name, because the hash
 * changes with every value.
 */
function withoutNameHash(reference: UnvalidatedFields): UnvalidatedFields {
  if (reference['kind'] !== 'ConfigMap') return reference
  return { ...reference, name: String(reference['name']).replace(/-[2-9bcdfghkmt]{10}$/, '') }
}

function argoSourceWithoutValues(source: unknown): UnvalidatedFields {
  const { values: _text, valuesObject: _object, parameters: _set, ...helm } = fieldsOf(fieldsOf(source)['helm'])
  // If an Argo CD source names a chart, `targetRevision` is the chart's version.
  const isChart = fieldsOf(source)['chart'] !== undefined
  return { ...fieldsOf(source), helm, ...(isChart && { targetRevision: undefined }) }
}
