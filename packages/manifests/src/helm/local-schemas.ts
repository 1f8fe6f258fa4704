// Keeps Helm from downloading the documents that a chart's values.schema.json refers to. Helm has no option for that,
// so it renders a copy of the chart whose schemas lack those references.
// Source: `ValidateAgainstSingleSchema` of Helm.

import { rmSync, writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import { listFilesFollowingLinks, readFileText } from '../read-file.ts'
import { isMapping } from '../schema.ts'
import type { Workspace } from '../workspace.ts'
import { copyChart, inAnySubchart, readChartTexts, unpackSubcharts } from './chart-files.ts'

const schemaFile = inAnySubchart('values\\.schema\\.json')
/** The meta-schemas that are built into Helm. */
const standardDraft = /^https?:\/\/json-schema\.org\/(?:draft-0[467]\/|draft\/(?:2019-09|2020-12)\/)?schema#?$/
/** Below these keywords, a subschema that accepts more can make the whole schema accept less. */
const nonMonotonicKeyword = /"(?:oneOf|not|if|maxContains|unevaluated\w+)":/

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
  let hasRemoteRefs = false
  const prune = (_key: string, node: unknown): unknown => {
    if (!isMapping(node)) return node
    const { $ref, $dynamicRef, $recursiveRef, $schema, $id, $defs, definitions } = node
    const isRemote =
      [$ref, $dynamicRef, $recursiveRef].some((ref) => typeof ref === 'string' && !ref.startsWith('#')) ||
      (typeof $schema === 'string' && !standardDraft.test($schema))
    hasRemoteRefs ||= isRemote
    // Older drafts ignore the keywords beside `$ref`, so only what other references may point to is kept.
    return isRemote ? { $id, $defs, definitions } : node
  }
  try {
    const pruned = JSON.stringify(JSON.parse(text, prune))
    if (!hasRemoteRefs) return text
    return nonMonotonicKeyword.test(pruned) ? '{}' : pruned
  } catch {
    // Helm reports the syntax error.
    return text
  }
}
