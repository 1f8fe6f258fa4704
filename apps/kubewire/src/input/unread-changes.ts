// What differs outside every environment: templates without output, and files that no environment reads.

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
  listed,
  networkingKindsIn,
  parseOrText,
  unrenderedChanges,
} from '@kubewire/analysis/internal'
import type { FileIndex, Settings, UnreadFile } from '@kubewire/manifests/internal'

/** The files of one side. */
export interface SideFiles {
  readonly index: Pick<FileIndex, 'hashOf'>
  readonly unread: readonly UnreadFile[]
  readonly templates: NonNullable<Input['templates']>
  /** It takes the environments of the other side, so it may have deployed more than they do. */
  readonly isBorrowed: boolean
}

/** What differs outside the compared objects, and its edited fields. */
export interface OutsideChanges extends ChangedValues {
  readonly edits?: readonly EditedField[]
}

/** Names each such file that differs. */
export function unreadChanges(old: SideFiles, now: SideFiles, settings: Settings['diff']): OutsideChanges {
  const leftovers = new Set(old.unread.filter((file) => isRemovedLeftover(file, old, now)).map(({ id }) => id))
  // A file that only one side lists is not changed by that: an environment has begun or ceased to read it.
  const differs = ({ id }: { readonly id: string }): boolean =>
    old.index.hashOf(id) !== now.index.hashOf(id) && !leftovers.has(id)
  const valuesFiles = new Set(
    [...old.unread, ...now.unread].filter((one) => differs(one) && one.isValues()).map(({ id }) => id),
  )
  const templatesOf = ({ templates, unread }: SideFiles): Input['templates'] =>
    [...templates, ...unread.map(({ id, text }) => ({ id, text, hasOutput: false, includes: [] }))].filter(
      (one) => (differs(one) || one.includes?.some(differs)) && !valuesFiles.has(one.id),
    )
  const valuesOf = ({ unread }: SideFiles): Parameters<typeof changedValues>[0] =>
    unread.filter(({ id }) => valuesFiles.has(id)).map(({ id, text }) => [id, leafDigests(parseOrText(text))])
  const ofTemplates = unrenderedChanges([templatesOf(old), templatesOf(now)])
  const ofValues = changedValues(valuesOf(old), valuesOf(now), settings?.harmlessValues)
  const title = 'changed values files that no environment reads'
  return {
    differing: [...ofTemplates.differing, ...listed(title, ofValues.differing)],
    harmless: [
      ...ofTemplates.harmless,
      ...listed(`${title}, with harmless changes`, ofValues.harmless),
      ...listed('removed files that no environment deployed', [...leftovers]),
    ],
    paths: ofValues.paths,
    edits: [
      ...changedTemplates(templatesOf(old), templatesOf(now)).differing.map((id) => ({
        name: id,
        path: '',
        before: digestWithIncludes(old, id),
        after: digestWithIncludes(now, id),
      })),
      ...editedValues(valuesOf(old), valuesOf(now), settings?.harmlessValues),
    ],
  }
}

/**
 * Whether a file is removed, and that admits nobody even if something else deployed it. Without a policy, or a route
 * that guards a part of a host, more clients may get in; so they may when a chart falls back to its defaults.
 */
function isRemovedLeftover(file: UnreadFile, old: SideFiles, now: SideFiles): boolean {
  const isRemoved = (id: string): boolean => old.index.hashOf(id) !== undefined && now.index.hashOf(id) === undefined
  const isInRemovedChart = (path: string): boolean =>
    path !== dirname(path) && (isRemoved(join(dirname(path), 'Chart.yaml')) || isInRemovedChart(dirname(path)))
  if (old.isBorrowed || !isRemoved(file.id)) return false
  if (networkingKindsIn(file.text).some((kind) => kind !== 'Service')) return false
  return isInRemovedChart(file.id) || !file.isValues()
}

/** Returns a digest of a file and the named templates that it includes, or `undefined` if the side lacks the file. */
function digestWithIncludes({ index, templates }: SideFiles, id: string): string | undefined {
  const hash = index.hashOf(id)
  return hash && digestOf([hash, templates.find((one) => one.id === id)?.includes ?? []])
}
