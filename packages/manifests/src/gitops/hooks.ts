// Separates the hooks that do not stay in the cluster from the lasting objects of a manifest.
// Source: "Chart Hooks" of the Helm documentation, and the package `sync/hook` of Argo CD's gitops-engine.

import type { ManifestFile } from '@kubewire/analysis'
import { parseYamlOrKeepText } from '@kubewire/analysis/internal'
import { fieldsOf, textOf, type UnvalidatedFields } from '../fields.ts'

/** A manifest with the tool that acts on its hook annotations. kubectl and Flux Kustomizations read none. */
export interface DeployedFile extends ManifestFile {
  readonly hookReader?: 'helm' | 'argo'
}

const helmSyncHooks = ['pre-install', 'post-install', 'pre-upgrade', 'post-upgrade']
const argoSyncHooks = ['PreSync', 'Sync', 'PostSync']
const argoHooks = [...argoSyncHooks, 'SyncFail', 'Skip', 'PreDelete', 'PostDelete']

/** Returns the file twice: with only its lasting objects, and with only the others if it has any. Lines keep their numbers. */
export function splitTemporaryHooks(file: DeployedFile): {
  readonly lasting: DeployedFile
  readonly temporary?: DeployedFile
} {
  const { text, hookReader } = file
  const mayHaveHook = (part: string): boolean => /(?:helm\.sh|argoproj\.io)\/hook/.test(part)
  if (hookReader === undefined || !mayHaveHook(text)) return { lasting: file }
  const documents = text.split(/^(?=---(?:\s|$))/m)
  const areTemporary = documents.map(
    (one) => mayHaveHook(one) && isTemporary(fieldsOf(parseYamlOrKeepText(one)), hookReader),
  )
  if (!areTemporary.includes(true)) return { lasting: file }
  const only = (isKept: boolean): string =>
    documents.map((one, index) => (areTemporary[index] === isKept ? one : one.replaceAll(/[^\n]+/g, ''))).join('')
  return { lasting: { ...file, text: only(false) }, temporary: { ...file, text: only(true) } }
}

function isTemporary({ kind, metadata }: UnvalidatedFields, reader: 'helm' | 'argo'): boolean {
  const annotations = fieldsOf(fieldsOf(metadata)['annotations'])
  const listAt = (key: string): readonly string[] =>
    textOf(annotations[key])
      ?.split(',')
      .map((item) => item.trim()) ?? []
  const helmListAt = (key: string): readonly string[] =>
    listAt(`helm.sh/${key}`).map((item) => (reader === 'helm' ? item.toLowerCase() : item))
  const argoListAt = (key: string): readonly string[] => (reader === 'argo' ? listAt(`argocd.argoproj.io/${key}`) : [])
  const [helmTypes, argoTypes] = [helmListAt('hook'), argoListAt('hook')]
  if (argoTypes.join() === 'Skip') return true
  // A Job or Pod is a client while it runs. Helm never deletes a CustomResourceDefinition.
  if (kind === 'Job' || kind === 'Pod' || kind === 'CustomResourceDefinition') return false
  if (argoTypes.length === 0 && ['', 'crd-install'].includes(helmTypes.join())) return false
  // Argo CD ignores Helm's types if it finds one of its own.
  const runsOnSync = argoTypes.some((type) => argoHooks.includes(type))
    ? argoTypes.some((type) => argoSyncHooks.includes(type))
    : helmTypes.some((type) => helmSyncHooks.includes(type))
  const isDeleted =
    helmListAt('hook-delete-policy').includes('hook-succeeded') ||
    argoListAt('hook-delete-policy').includes('HookSucceeded')
  return !runsOnSync || isDeleted
}
