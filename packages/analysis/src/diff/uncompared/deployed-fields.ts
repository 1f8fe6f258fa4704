// Picks the fields of an unread file that decide which objects a kustomization deploys, and which connections the Pods
// of a workload get.

import { workloadKinds } from '@kubewire/kube-model/infer'
import { decodeDocuments } from '@kubewire/kube-model/manifest'
import { digestOf } from '../../input/digest.ts'
import { valuesAt } from '../../input/values-at.ts'

const kustomizationFields = [
  ...['resources', 'bases', 'components', 'helmCharts', 'patches.path', 'patchesJson6902.path'],
  ...['namespace', 'namePrefix', 'nameSuffix'],
]
const workloadKind = new RegExp(`^kind: *["']?(?:${[...workloadKinds, 'Job', 'CronJob', 'Pod'].join('|')})\\b`, 'm')
/** The lines of a template's `labels` or `ports`. */
const labelsOrPortsBlock = /^( *)(?:labels|ports):.*(?:\n\1[ -].*)*/gm
/** These labels change with every release. */
const releaseLabel = /^ *(?:app\.kubernetes\.io\/version|helm\.sh\/chart)\b/

export const isKustomizationFile = (id: string): boolean => /(?:^|\/)kustomization\.ya?ml$/.test(id)

/** Returns a digest of each such field, in an order that does not depend on the file's. */
export function deployedFieldsOf(id: string, text = ''): readonly string[] {
  const fields = decodeDocuments(text).flatMap((document): readonly unknown[] => {
    if (!('value' in document)) return []
    const { value } = document
    if (isKustomizationFile(id)) return fieldsOfKustomization(value)
    return [value, ...valuesAt(value, 'items')].flatMap(fieldsOfWorkload)
  })
  // A template is not valid YAML, or not the YAML that it renders.
  const blocks =
    text.includes('{{') && fields.length === 0 && workloadKind.test(text) ? text.match(labelsOrPortsBlock) : []
  const lines = (blocks ?? []).flatMap((block) => block.split('\n').filter((line) => !releaseLabel.test(line)))
  return [...fields, ...lines].map(digestOf).sort()
}

function fieldsOfKustomization(kustomization: unknown): readonly unknown[] {
  const at = (path: string): readonly unknown[] => valuesAt(kustomization, path)
  const inlinePatches = [...at('patches'), ...at('patchesJson6902'), ...at('patchesStrategicMerge')].filter((patch) =>
    /labels|selector|ports\b|\.ya?ml"$/i.test(JSON.stringify(valuesAt(patch, 'patch')[0] ?? patch)),
  )
  return [
    ...kustomizationFields.flatMap((path) => at(path).map((value) => [path.replace('bases', 'resources'), value])),
    ...[...at('commonLabels'), ...at('labels.pairs')].flatMap(selectableEntries),
    ...inlinePatches,
  ]
}

function fieldsOfWorkload(object: unknown): readonly unknown[] {
  const [kind] = valuesAt(object, 'kind')
  if (typeof kind !== 'string' || !workloadKind.test(`kind: ${kind}`)) return []
  const pods =
    kind === 'Pod' ? [object] : valuesAt(object, `spec.${kind === 'CronJob' ? 'jobTemplate.spec.' : ''}template`)
  const namespace = valuesAt(object, 'metadata.namespace')
  const labels = valuesAt(pods, 'metadata.labels').flatMap(selectableEntries).sort()
  const ports = ['containers', 'initContainers'].flatMap((key) => valuesAt(pods, `spec.${key}.ports`)).map(digestOf)
  return labels.length + ports.length === 0 ? [] : [[namespace, labels, ports.sort()]]
}

function selectableEntries(labels: unknown): readonly string[] {
  return Object.entries(labels ?? {}).flatMap(([key, value]) =>
    releaseLabel.test(key) ? [] : `${key}=${JSON.stringify(value)}`,
  )
}
