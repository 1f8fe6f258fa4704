// Makes Helm's output comparable between the two sides of a diff. A field is unstable if it differs between two
// renderings of the same files, as a random password, a salted hash or a time does.
//
// An unstable field gets the value that was first rendered from the same templates and values. It is therefore equal on
// both sides exactly if those are. A placeholder would not do: an invalid URL or certificate makes the controller deny
// every request on both sides, which would hide other changes.

import { digestOf, type EditedField, leafDigests, parseYamlOrKeepText } from '@kubewire/analysis/internal'
import { deepEqual } from '@kubewire/kube-model'
import { printYaml } from '@kubewire/kube-model/manifest'
import { fieldsOf, type UnvalidatedFields } from '../fields.ts'
import { isMapping } from '../schema.ts'

type FieldPath = readonly (string | number)[]
type DigestSources = (template: string, keys: readonly string[]) => string

/** The unstable fields of all renderings of one comparison. */
export class UnstableFields {
  readonly #valuesById = new Map<string, unknown>()
  /** The ID of each value, by its path and its digest in an `EditedField`. */
  readonly #idsByLeaf = new Map<string, string>()
  readonly #names = new Set<string>()

  /** Returns `output` with its unstable fields pinned. `repeated` is a second rendering of the same files. */
  pin(output: string, repeated: string, digestSources: DigestSources): string {
    if (output === repeated) return output
    const groupOf = ({ template, object }: OutputDocument): string => `${template} ${object['kind']}`
    const documents = splitOutput(output)
    const [groups, repeatedGroups] = [Map.groupBy(documents, groupOf), Map.groupBy(splitOutput(repeated), groupOf)]
    const counts = new Map<string, number>()
    const texts = documents.map((document) => {
      const [group = [], others = []] = [groups.get(groupOf(document)), repeatedGroups.get(groupOf(document))]
      const other = others.length === group.length ? others[group.indexOf(document)] : undefined
      if (other === undefined || deepEqual(document.object, other.object)) return document.text
      const name = stableNameOf(document.object, other.object)
      const pinned = mapDifferences(document.object, other.object, [], (value, path) => {
        const keys = path.filter((key) => typeof key === 'string')
        // Equal fields are counted, since a list index would change with every item that is inserted before them.
        const id = digestOf([name, keys, digestSources(document.template, keys)])
        counts.set(id, (counts.get(id) ?? 0) + 1)
        return this.#pinValue(`${id} ${counts.get(id)}`, value, name, path)
      })
      return document.sourceComment + printYaml(pinned)
    })
    return texts.join('---\n')
  }

  #pinValue(id: string, rendered: unknown, objectName: string, path: FieldPath): unknown {
    const value = this.#valuesById.get(id) ?? rendered
    this.#valuesById.set(id, value)
    for (const leaf of leavesAt(path, value)) this.#idsByLeaf.set(leaf.join(' '), id)
    for (const [printedPath] of leavesAt(path, '')) this.#names.add(`${objectName} ${printedPath}`)
    return value
  }

  /** Returns the fields, such as `Secret shop/web data.auth`. */
  names(): readonly string[] {
    return [...this.#names].sort()
  }

  /** Returns an edit that is the same in every run, because it identifies an unstable value by its sources. */
  toStableEdit({ name, path, before, after }: EditedField): EditedField {
    const stable = (digest: string | undefined): string | undefined =>
      this.#idsByLeaf.get(`${path} ${digest}`) ?? digest
    return { name: this.toStableText(name), path, before: stable(before), after: stable(after) }
  }

  /** Masks the unstable values in a message. A very short value is kept, since it may occur there by chance. */
  toStableText(text: string): string {
    return [...this.#valuesById.values()]
      .flatMap((value) => (typeof value === 'string' && value.length > 4 ? value : []))
      .sort((a, b) => b.length - a.length)
      .reduce((masked, value) => masked.replaceAll(value, generated), text)
  }
}

const generated = '(generated)'

interface OutputDocument {
  readonly text: string
  readonly sourceComment: string
  /** The template's path in the chart. Empty for the output of kustomize. */
  readonly template: string
  /** Empty if the text does not parse. */
  readonly object: UnvalidatedFields
}

function splitOutput(output: string): readonly OutputDocument[] {
  return output.split(/^---\n/m).map((text) => {
    const [sourceComment = '', template = ''] = /^# Source: [^/]+\/(.+)\n/.exec(text) ?? []
    return { text, sourceComment, template, object: fieldsOf(parseYamlOrKeepText(text)) }
  })
}

function stableNameOf(object: UnvalidatedFields, other: UnvalidatedFields): string {
  const [metadata, otherMetadata] = [fieldsOf(object['metadata']), fieldsOf(other['metadata'])]
  const parts = ['namespace', 'name'].map((key) => (metadata[key] === otherMetadata[key] ? metadata[key] : generated))
  return `${object['kind']} ${parts.filter(Boolean).join('/')}`
}

/** Replaces the parts of `value` that differ in `other`. A collection with other keys is replaced as a whole. */
function mapDifferences(
  value: unknown,
  other: unknown,
  path: FieldPath,
  replace: (value: unknown, path: FieldPath) => unknown,
): unknown {
  if (deepEqual(value, other)) return value
  if (Array.isArray(value) && Array.isArray(other) && value.length === other.length)
    return value.map((item, index) => mapDifferences(item, other[index], [...path, index], replace))
  if (isMapping(value) && isMapping(other) && deepEqual(Object.keys(value).sort(), Object.keys(other).sort()))
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [key, mapDifferences(item, other[key], [...path, key], replace)]),
    )
  return replace(value, path)
}

/** Returns the entries that `leafDigests` gives for an object with only this field. */
function leavesAt(path: FieldPath, value: unknown): readonly (readonly [path: string, digest: string])[] {
  const wrap = (inner: unknown, key: FieldPath[number]): unknown =>
    Object.assign(typeof key === 'number' ? [] : {}, { [key]: inner })
  return Object.entries(leafDigests(path.reduceRight(wrap, value)))
}
