// Keeps Helm from downloading the documents that a chart's values.schema.json refers to. Helm has no option for that,
// so it renders a copy of the chart whose schemas lack those references.
// Source: `ValidateAgainstSingleSchema` of Helm.

import { rmSync, writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import { fieldsOf, textOf, type UnvalidatedFields } from '../fields.ts'
import { inAnySubchart, readChartTexts, unpackSubcharts } from '../helm/chart-files.ts'
import { listFilesFollowingLinks, readFileText } from '../read-file.ts'
import { isMapping } from '../schema.ts'
import type { Workspace } from '../workspace.ts'
import { copyChart } from './copy-chart.ts'

const schemaFile = inAnySubchart('values\\.schema\\.json')
/** The meta-schemas that are built into Helm. */
const standardDraft = /^https?:\/\/json-schema\.org\/(?:draft-0[467]\/|draft\/(?:2019-09|2020-12)\/)?schema#?$/
/** Below these keywords, a subschema that accepts more can make the whole schema accept less. */
const nonMonotonicKeyword = /"(?:oneOf|not|if|maxContains|unevaluated\w+)":/
/** Keywords that hold values, in which `$ref` means nothing. */
const dataKeyword = /^(?:const|enum|default|examples)$/
const schemasByNameKeyword = /^(?:properties|patternProperties|dependencies|dependentSchemas|\$defs|definitions)$/
/** The name of an added definition that accepts every value. */
const anyValue = 'kubewire-any'

/** Reports whether a schema of the chart or of a subchart refers to another document. */
export function hasRemoteSchemas(chart: string): boolean {
  return readChartTexts(chart, schemaFile).some((text) => withoutRemoteRefs(text) !== text)
}

/** Returns the chart itself if its schemas need no download, and otherwise a copy whose schemas need none. */
export function withLocalSchemas(workspace: Workspace, chart: string): string {
  if (!hasRemoteSchemas(chart)) return chart
  const copy = copyChart(workspace, chart)
  unpackSubcharts(copy)
  for (const file of listFilesFollowingLinks(copy).filter((one) => schemaFile.test(relative(copy, one)))) {
    const text = withoutRemoteRefs(readFileText(file))
    // The copy of a read-only file is read-only.
    rmSync(file)
    writeFileSync(file, text)
  }
  return copy
}

/** Returns a schema that accepts at least the same values, and refers to no other document. */
function withoutRemoteRefs(text: string): string {
  let schema: unknown
  try {
    schema = JSON.parse(text)
  } catch {
    // Helm reports the syntax error.
    return text
  }
  if (!isMapping(schema)) return text
  const root = schema
  const idKey = String(root['$schema']).includes('draft-04') ? 'id' : '$id'
  let isEdited = false
  let isWeakened = false
  // A "resource" is the root or a subschema with its own id. Pointers count from the nearest one.
  const resources: Record<string, unknown>[] = []
  const visit = (node: unknown, isInRootResource: boolean): void => {
    if (Array.isArray(node)) for (const item of node) visit(item, isInRootResource)
    if (!isMapping(node)) return
    const fields: Record<string, unknown> = node
    const isResource = node === root || isRemote(fields[idKey])
    if (isResource) resources.push(fields)
    const startsAtRoot = node === root || (isInRootResource && !isResource)
    const { $ref } = fields
    const removedKeys = findUnresolvableKeys(fields)
    for (const key of removedKeys) delete fields[key]
    isWeakened ||= removedKeys.length > 0
    if (isRemote($ref) && '$ref' in fields) {
      const pointer = startsAtRoot ? findOwnDefinition(root, idKey, $ref) : undefined
      // The reference is redirected, because older drafts ignore the keywords beside one.
      fields['$ref'] = pointer ?? `#/definitions/${anyValue}`
      isWeakened ||= pointer === undefined
      isEdited = true
    }
    visit(subschemasOf(fields), startsAtRoot)
  }
  visit(root, true)
  if (!isWeakened) return isEdited ? JSON.stringify(root) : text
  for (const resource of resources) resource['definitions'] = { ...fieldsOf(resource['definitions']), [anyValue]: {} }
  const weakened = JSON.stringify(root)
  return nonMonotonicKeyword.test(weakened) ? '{}' : weakened
}

function subschemasOf(node: UnvalidatedFields): readonly unknown[] {
  return Object.entries(node)
    .filter(([keyword]) => !dataKeyword.test(keyword))
    .map(([keyword, inner]) => (schemasByNameKeyword.test(keyword) ? Object.values(fieldsOf(inner)) : inner))
}

const isRemote = (ref: unknown): ref is string => typeof ref === 'string' && !ref.startsWith('#')

/** Returns the keywords, other than `$ref`, that depend on another document. */
function findUnresolvableKeys(node: UnvalidatedFields): readonly string[] {
  const { $schema } = node
  // The keywords of an unknown draft may mean anything, so only what other references may point to is kept.
  return typeof $schema === 'string' && !standardDraft.test($schema)
    ? Object.keys(node).filter((key) => !['$id', '$defs', 'definitions'].includes(key))
    : ['$dynamicRef', '$recursiveRef'].filter((key) => isRemote(node[key]))
}

/** If `ref` names the schema or one of its definitions by id, returns a pointer to the same place. */
function findOwnDefinition(root: UnvalidatedFields, idKey: string, ref: string): string | undefined {
  const unknownBase = 'file:///values.schema.json'
  const base = URL.parse(textOf(root[idKey]) ?? '', unknownBase)?.href
  const documentOf = (url: string): string | undefined => URL.parse(url, base)?.href.split('#')[0]
  const [, fragment = ''] = ref.split('#')
  const target = documentOf(ref)
  if (target === undefined) return undefined
  if (target === documentOf('')) return `#${fragment}`
  if (!/^(?:\/|$)/.test(fragment)) return undefined
  for (const keyword of ['$defs', 'definitions'])
    for (const [name, definition] of Object.entries(fieldsOf(root[keyword]))) {
      const id = fieldsOf(definition)[idKey]
      if (isRemote(id) && documentOf(id) === target)
        return `#/${keyword}/${encodeURIComponent(name.replaceAll('~', '~0').replaceAll('/', '~1'))}${fragment}`
    }
  return undefined
}
