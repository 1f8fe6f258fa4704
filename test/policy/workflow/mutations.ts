// Lists the edits of a set of objects that change one reference, delete one object, or cannot affect a connection. It
// knows references only by the names of their fields, so it applies to any manifests.

import type { Seeded } from '../../differential/seeded.ts'
import { type Fields, fieldsAt, namespaceOf, textAt, valuesAt } from '../../releases/fields.ts'

export interface Mutation {
  readonly title: string
  readonly category: string
  /** The position of the edited object. */
  readonly index: number
  /** The object after the edit, or undefined if it is deleted. */
  readonly object: Fields | undefined
}

type Path = readonly (string | number)[]

interface Field {
  readonly path: Path
  readonly value: string | number
}

/** The first pattern that matches the path of a field gives its category. */
const categories = [
  ['label', /labels\/[^/]+$/],
  ['selector', /(?:matchLabels|^spec\/selector)\/[^/]+$/],
  ['grant', /^spec\/(?:from|to)\/\d+\/\w+$/],
  ['class', /ClassName$/],
  ['namespace', /\/namespace$/],
  ['port', /\/(?:port|targetPort|containerPort|number|port\/name|ports\/\d+\/name)$/],
  ['name', /^metadata\/name$|(?:Refs\/\d+|service|listeners\/\d+)\/name$|(?:section|secret)Name$/],
] as const

function fieldsOf(value: unknown, path: Path = []): readonly Field[] {
  if (typeof value === 'string' || typeof value === 'number') return [{ path, value }]
  return Object.entries(value ?? {}).flatMap(([key, inner]) => fieldsOf(inner, [...path, key]))
}

const printPath = (path: Path): string => path.map((key) => String(key).replaceAll('/', '~')).join('/')

function withValue(object: Fields, paths: readonly Path[], value: unknown): Fields {
  const copy = structuredClone(object)
  for (const path of paths) {
    const parent = path.slice(0, -1).reduce<object>((inner, key) => Reflect.get(inner, key), copy)
    if (value === undefined) Reflect.deleteProperty(parent, path.at(-1) ?? '')
    else Reflect.set(parent, path.at(-1) ?? '', value)
  }
  return copy
}

/** The API server requires a workload's selector to match its template, so the two change together. */
function pathsToEdit(object: Fields, path: Path): readonly Path[] {
  const key = path.at(-1) ?? ''
  const isTemplateLabel = printPath(path).startsWith('spec/template/metadata/labels/')
  const isSelected = isTemplateLabel && key in fieldsAt(object, 'spec.selector.matchLabels')
  return isSelected ? [path, ['spec', 'selector', 'matchLabels', key]] : [path]
}

const nameOf = (object: Fields): string => `${object['kind']} ${namespaceOf(object)}/${textAt(object, 'metadata.name')}`

/**
 * Each reference is misspelt, removed, and set to a value that such a field has elsewhere.
 *
 * @param isAbsent - true for an object of the cluster that is not in the files. It is not edited, and neither is a
 * label or grant that only such objects use. A Namespace with such a label is not deleted, which would remove the label.
 */
export function referenceMutations(
  objects: readonly Fields[],
  random: Seeded,
  isAbsent: (object: Fields) => boolean = () => false,
): readonly Mutation[] {
  const references = objects.flatMap((object, index) =>
    fieldsOf(object).flatMap((field) => {
      const printed = printPath(field.path)
      const [category] = categories.find(([, pattern]) => pattern.test(printed)) ?? []
      const isOwnSelector = printed.startsWith('spec/selector/matchLabels/')
      return category === undefined || isOwnSelector ? [] : { ...field, category, object, index }
    }),
  )
  const isSelectedOnlyByAbsent = ({ path, value, category }: (typeof references)[number]): boolean => {
    const selectors = references.filter(
      (one) => one.category === 'selector' && one.path.at(-1) === path.at(-1) && one.value === value,
    )
    return category === 'label' && selectors.length > 0 && selectors.every(({ object }) => isAbsent(object))
  }
  const editable = references.filter((one) => !isSelectedOnlyByAbsent(one))
  const edits = editable.flatMap(({ path, value, category, object, index }) => {
    const others = references.filter((one) => one.path.at(-1) === path.at(-1) && one.value !== value)
    const misspelt = typeof value === 'number' ? value + 1 : `${value}x`
    const removed = printPath(path) === 'metadata/name' ? [] : [undefined]
    return [misspelt, ...removed, ...(others.length > 0 ? [random.pick(others).value] : [])].map((newValue) => ({
      title: `${nameOf(object)}: ${path.join('.')} changes from ${value} to ${newValue ?? 'nothing'}`,
      category,
      index,
      object: withValue(object, pathsToEdit(object, path), newValue),
    }))
  })
  const labelledForAbsent = new Set(references.filter(isSelectedOnlyByAbsent).map(({ object }) => object))
  const deletions = objects.flatMap((object, index) =>
    object['kind'] === 'Namespace' && labelledForAbsent.has(object)
      ? []
      : { title: `${nameOf(object)} is deleted`, category: 'deletion', index, object: undefined },
  )
  const isGrantForAbsent = (object: Fields): boolean =>
    valuesAt(object, 'spec.from.kind').some((kind) => isAbsent({ kind }))
  const isEditable = objects.map((object) => !isAbsent(object) && !isGrantForAbsent(object))
  return [...edits, ...deletions].filter(({ index }) => isEditable[index])
}

/** A new image of an application, another replica count above zero, an unused label, or a renamed route or policy. */
export function harmlessMutations(objects: readonly Fields[]): readonly Mutation[] {
  return objects.flatMap((object, index) => {
    const edit = (path: Path, value: unknown): Mutation => {
      const title = `${nameOf(object)}: ${path.join('.')} becomes ${value}`
      return { title, category: 'harmless', index, object: withValue(object, [path], value) }
    }
    return fieldsOf(object).flatMap(({ path, value }) => {
      const printed = printPath(path)
      if (/containers\/\d+\/image$/.test(printed) && !String(value).includes('ingress-nginx'))
        return edit(path, `${String(value).replace(/[:@][^/]*$/, '')}:next`)
      if (printed === 'spec/replicas' && value !== 0) return edit(path, value === 1 ? 3 : 1)
      if (/metadata\/labels\/(?:app|team)$/.test(printed)) return edit(path.with(-1, 'unused'), 'yes')
      const isRenamable = /Route$|^NetworkPolicy$/.test(textAt(object, 'kind'))
      return printed === 'metadata/name' && isRenamable ? edit(path, `${value}-renamed`) : []
    })
  })
}
