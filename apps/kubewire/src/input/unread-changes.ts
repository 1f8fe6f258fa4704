// `kubewire diff` renders two versions of a repository, the old and the new "side", and compares the resulting objects.
// This file finds the edits that those objects do not show, so that they can be reported as not compared. They are in:
//
// - Helm templates that render no output;
// - "unread" files, which no environment reads. An environment is a named set of manifest sources in kubewire.yaml.

import { dirname, join } from 'node:path'
import type { Input } from '@kubewire/analysis'
import {
  type ChangedValues,
  changedTemplates,
  changedValues,
  digestOf,
  type EditedField,
  editedValues,
  leafDigests,
  networkingKindsIn,
  parseOrText,
  titledListLines,
  unrenderedChanges,
} from '@kubewire/analysis/internal'
import type { FileIndex, ProjectSettings, UnreadFile } from '@kubewire/manifests/internal'

/**
 * The files of the old or the new side. `unread` lists those that no environment reads. A file's `id` is its path,
 * relative to the repository root.
 */
export interface SideFiles {
  readonly index: Pick<FileIndex, 'hashOf'>
  readonly unread: readonly UnreadFile[]
  readonly templates: NonNullable<Input['templates']>
  /**
   * Whether this side has no kubewire.yaml and uses the other side's environments. A file that those environments do
   * not read may then still have been deployed.
   */
  readonly isBorrowed: boolean
}

/**
 * The differences outside the compared objects.
 *
 * - `differing`: report lines for the changes that may affect which clients can reach what.
 * - `harmless`: report lines for the other changes, such as of values listed in `diff.harmlessValues` of kubewire.yaml.
 * - `paths`: suggested additions to `diff.harmlessValues`.
 * - `edits`: the edited fields. A hash of them identifies the change, so that a user can record it as intended.
 */
export interface OutsideChanges extends ChangedValues {
  readonly edits?: readonly EditedField[]
}

/** Lists the templates without output and the unread files that differ between the sides. */
export function unreadChanges(
  oldSide: SideFiles,
  newSide: SideFiles,
  settings: ProjectSettings['diff'],
): OutsideChanges {
  // The paths of the removed files that are reported as harmless instead of being compared.
  const harmlessRemovals = new Set(
    oldSide.unread.filter((file) => isHarmlessRemoval(file, oldSide, newSide)).map(({ id }) => id),
  )
  // Compare content hashes, not the two `unread` lists. An unchanged file is on only one of those lists if an
  // environment started or stopped reading it.
  const isEdited = ({ id }: { readonly id: string }): boolean =>
    oldSide.index.hashOf(id) !== newSide.index.hashOf(id) && !harmlessRemovals.has(id)
  // A changed Helm values file is compared value by value. Every other unread file is compared like a template that has
  // no output.
  const editedValuesFiles = new Set(
    [...oldSide.unread, ...newSide.unread].filter((file) => isEdited(file) && file.isValues()).map(({ id }) => id),
  )
  const editedTemplatesOf = ({ templates, unread }: SideFiles): Input['templates'] => {
    const unreadAsTemplates = unread.map(({ id, text }) => ({ id, text, hasOutput: false, includes: [] }))
    return [...templates, ...unreadAsTemplates]
      .filter((file) => isEdited(file) || file.includes?.some(isEdited))
      .filter((file) => !editedValuesFiles.has(file.id))
  }
  // Pairs each values file with a hash of each of its values, keyed by a path such as `ingress.hosts[0]`.
  const valueDigestsOf = ({ unread }: SideFiles): Parameters<typeof changedValues>[0] =>
    unread.filter(({ id }) => editedValuesFiles.has(id)).map(({ id, text }) => [id, leafDigests(parseOrText(text))])
  const [oldTemplates, newTemplates] = [editedTemplatesOf(oldSide), editedTemplatesOf(newSide)]
  const [oldValues, newValues] = [valueDigestsOf(oldSide), valueDigestsOf(newSide)]
  const templateChanges = unrenderedChanges([oldTemplates, newTemplates])
  const valueChanges = changedValues(oldValues, newValues, settings?.harmlessValues)
  const title = 'changed values files that no environment reads'
  return {
    differing: [...templateChanges.differing, ...titledListLines(title, valueChanges.differing)],
    harmless: [
      ...templateChanges.harmless,
      ...titledListLines(`${title}, with harmless changes`, valueChanges.harmless),
      ...titledListLines('removed files that no environment deployed', [...harmlessRemovals]),
    ],
    paths: valueChanges.paths,
    edits: [
      // A template is not compared value by value, so its edit has the empty path, which means the whole content.
      ...changedTemplates(oldTemplates, newTemplates).differing.map((id) => ({
        name: id,
        path: '',
        before: digestWithIncludes(oldSide, id),
        after: digestWithIncludes(newSide, id),
      })),
      ...editedValues(oldValues, newValues, settings?.harmlessValues),
    ],
  }
}

/**
 * Reports whether an unread file was removed, and its removal cannot let more clients in even if another tool deployed
 * it. The result is false for:
 *
 * - a file with any networking kind other than Service, such as a policy, or a route that guards part of a host;
 * - a values file, unless its enclosing chart was removed too, because a remaining chart falls back to its defaults;
 * - any file, if the old side has no kubewire.yaml (`isBorrowed`), because what it deployed is then unknown.
 */
function isHarmlessRemoval(file: UnreadFile, oldSide: SideFiles, newSide: SideFiles): boolean {
  const isRemoved = (id: string): boolean =>
    oldSide.index.hashOf(id) !== undefined && newSide.index.hashOf(id) === undefined
  const isInRemovedChart = (path: string): boolean => {
    const parent = dirname(path)
    if (parent === path) return false
    return isRemoved(join(parent, 'Chart.yaml')) || isInRemovedChart(parent)
  }
  if (oldSide.isBorrowed || !isRemoved(file.id)) return false
  if (networkingKindsIn(file.text).some((kind) => kind !== 'Service')) return false
  return isInRemovedChart(file.id) || !file.isValues()
}

/** Returns a digest of a file and the named templates that it includes, or `undefined` if the side lacks the file. */
function digestWithIncludes({ index, templates }: SideFiles, id: string): string | undefined {
  const hash = index.hashOf(id)
  return hash && digestOf([hash, templates.find((file) => file.id === id)?.includes ?? []])
}
