// `kubewire diff` renders two versions of a repository, the old and the new "side", and compares the resulting objects.
// This file finds the edits that those objects do not show, so that they can be reported as not compared. They are in:
//
// - Helm templates that render no output;
// - "unread" files, which no environment reads. An environment is a named set of manifest sources in kubewire.yaml.

import { dirname, join } from 'node:path'
import type { Input } from '@kubewire/analysis'
import {
  type ChangedValues,
  classifyChangedTemplates,
  compareDigests,
  describeUnrenderedChanges,
  digestOf,
  type EditedField,
  findEditedValues,
  leafDigests,
  networkingKindsIn,
  parseYamlOrKeepText,
  titledListLines,
} from '@kubewire/analysis/internal'
import { workloadKinds } from '@kubewire/kube-model/infer'
import type { FileIndex, ProjectSettings, UnreadFile } from '@kubewire/manifests/internal'

/**
 * The files of the old or the new side. `unreadFiles` lists those that no environment reads. A file's `id` is its path,
 * relative to the repository root.
 */
export interface SideFiles {
  readonly fileIndex: Pick<FileIndex, 'fileHashOf'>
  readonly unreadFiles: readonly UnreadFile[]
  readonly templates: NonNullable<Input['templates']>
  /**
   * Whether this side has no kubewire.yaml and uses the other side's environments. A file that those environments do
   * not read may then still have been deployed.
   */
  readonly usesOtherSideConfig: boolean
}

/**
 * The differences outside the compared objects.
 *
 * - `mayAffectAccess`: report lines for the changes that may affect which clients can reach what.
 * - `harmless`: report lines for the other changes, such as of values listed in `diff.harmlessValues` of kubewire.yaml.
 * - `suggestedHarmlessPaths`: suggested additions to `diff.harmlessValues`.
 * - `edits`: the edited fields. A hash of them identifies the change, so that a user can record it as intended.
 */
export interface UncomparedChanges extends ChangedValues {
  readonly edits?: readonly EditedField[]
}

/** Lists the templates without output and the unread files that differ between the sides. */
export function findUncomparedChanges(
  oldSide: SideFiles,
  newSide: SideFiles,
  settings: ProjectSettings['diff'],
): UncomparedChanges {
  // The paths of the removed files that are reported as harmless instead of being compared.
  const harmlessRemovals = new Set(
    oldSide.unreadFiles.filter((file) => isHarmlessRemoval(file, oldSide, newSide)).map(({ id }) => id),
  )
  // Compare content hashes, not the two `unreadFiles` lists. An unchanged file is on only one of those lists if an
  // environment started or stopped reading it.
  const isEdited = ({ id }: { readonly id: string }): boolean =>
    oldSide.fileIndex.fileHashOf(id) !== newSide.fileIndex.fileHashOf(id) && !harmlessRemovals.has(id)
  // A changed Helm values file is compared value by value. Every other file is compared as a whole.
  const editedValuesFiles = new Set(
    [...oldSide.unreadFiles, ...newSide.unreadFiles]
      .filter((file) => isEdited(file) && file.looksLikeHelmValues())
      .map(({ id }) => id),
  )
  const oldTemplates = editedTemplatesOf(oldSide, isEdited, editedValuesFiles)
  const newTemplates = editedTemplatesOf(newSide, isEdited, editedValuesFiles)
  const oldValues = valueDigestsOf(oldSide, editedValuesFiles)
  const newValues = valueDigestsOf(newSide, editedValuesFiles)
  const templateChanges = describeUnrenderedChanges([oldTemplates, newTemplates])
  const valueChanges = compareDigests(oldValues, newValues, settings?.harmlessValues)
  const title = 'changed values files that no environment reads'
  return {
    mayAffectAccess: [...templateChanges.mayAffectAccess, ...titledListLines(title, valueChanges.mayAffectAccess)],
    harmless: [
      ...templateChanges.harmless,
      ...titledListLines(`${title}, with harmless changes`, valueChanges.harmless),
      ...titledListLines('removed files that no environment deployed', [...harmlessRemovals]),
    ],
    suggestedHarmlessPaths: valueChanges.suggestedHarmlessPaths,
    edits: [
      // A template is not compared value by value, so its edit has the empty path, which means the whole content.
      ...classifyChangedTemplates(oldTemplates, newTemplates).mayAffectAccess.map((id) => ({
        name: id,
        path: '',
        before: digestWithIncludes(oldSide, id),
        after: digestWithIncludes(newSide, id),
      })),
      ...findEditedValues(oldValues, newValues, settings?.harmlessValues),
    ],
  }
}

/**
 * Returns the templates that were edited, or that include an edited one. An edited unread file is returned as a
 * template without output, because it is reported in the same way, unless it is one of `editedValuesFiles`.
 */
function editedTemplatesOf(
  { templates, unreadFiles }: SideFiles,
  isEdited: (file: { readonly id: string }) => boolean,
  editedValuesFiles: ReadonlySet<string>,
): Input['templates'] {
  const unreadAsTemplates = unreadFiles.map(({ id, text }) => ({ id, text, hasOutput: false, includes: [] }))
  return [...templates, ...unreadAsTemplates]
    .filter((file) => isEdited(file) || file.includes?.some(isEdited))
    .filter((file) => !editedValuesFiles.has(file.id))
}

/** Pairs each edited values file with a hash of each of its values, keyed by a path such as `ingress.hosts[0]`. */
function valueDigestsOf(
  { unreadFiles }: SideFiles,
  editedValuesFiles: ReadonlySet<string>,
): Parameters<typeof compareDigests>[0] {
  return unreadFiles
    .filter(({ id }) => editedValuesFiles.has(id))
    .map(({ id, text }) => [id, leafDigests(parseYamlOrKeepText(text))])
}

const workloadKind = new RegExp(`\\bkind"?: *["']?(?:${[...workloadKinds].join('|')})\\b`)

/**
 * Reports whether an unread file was removed, and its removal cannot let more clients in even if another tool deployed
 * it. The result is false for:
 *
 * - a file with any networking kind other than Service, such as a policy, or a route that guards part of a host;
 * - a workload, unless a Service is removed too, because its Service may stay;
 * - a values file, unless its enclosing chart was removed too, because a remaining chart falls back to its defaults;
 * - any file, if the old side has no kubewire.yaml (`usesOtherSideConfig`), because what it deployed is then unknown.
 */
function isHarmlessRemoval(file: UnreadFile, oldSide: SideFiles, newSide: SideFiles): boolean {
  const isRemoved = (id: string): boolean =>
    oldSide.fileIndex.fileHashOf(id) !== undefined && newSide.fileIndex.fileHashOf(id) === undefined
  const isInRemovedChart = (path: string): boolean => {
    const parent = dirname(path)
    if (parent === path) return false
    return isRemoved(join(parent, 'Chart.yaml')) || isInRemovedChart(parent)
  }
  if (oldSide.usesOtherSideConfig || !isRemoved(file.id)) return false
  if (networkingKindsIn(file.text).some((kind) => kind !== 'Service')) return false
  const removesService = (): boolean =>
    oldSide.unreadFiles.some(({ id, text }) => isRemoved(id) && networkingKindsIn(text).includes('Service'))
  if (workloadKind.test(file.text) && !isInRemovedChart(file.id) && !removesService()) return false
  return isInRemovedChart(file.id) || !file.looksLikeHelmValues()
}

/** Returns a digest of a file and the named templates that it includes, or `undefined` if the side lacks the file. */
function digestWithIncludes({ fileIndex, templates }: SideFiles, id: string): string | undefined {
  const hash = fileIndex.fileHashOf(id)
  return hash && digestOf([hash, templates.find((file) => file.id === id)?.includes ?? []])
}
