// Parses the files of a manifest directory and merges them into one list of objects for the API server to load. It does
// no I/O. If an object is declared twice, the first declaration wins, in the order in which the files are given.

import type { KubeObject, Position, Problem } from '@kubewire/kube-model'
import { firstDeclarations, isWholeManifest, parseManifests } from '@kubewire/kube-model/manifest'

/** The text of a manifest file, or the reason why it could not be read. */
export type ScannedFile =
  | { readonly name: string; readonly kind: 'text'; readonly text: string }
  | { readonly name: string; readonly kind: 'unreadable'; readonly reason: string }

/** An object from a manifest, with its position in the file. `key` identifies it by group, kind, namespace and name. */
export interface ManifestDeclaration {
  readonly key: string
  readonly object: KubeObject
  readonly position: Position
}

/** The objects and problems found in one or more files. */
export interface ManifestContent {
  readonly declarations: readonly ManifestDeclaration[]
  readonly problems: readonly Problem[]
}

/** The content of one file. */
export interface ParsedFile extends ManifestContent {
  /**
   * False if the file is unreadable or has a YAML syntax error. Such a file may be half-written, so the server keeps
   * the objects that it declared before.
   */
  readonly isFullyParsed: boolean
}

export function parseManifestFile(file: ScannedFile): ParsedFile {
  if (file.kind === 'unreadable') {
    return { declarations: [], problems: [fileProblem(file.name, file.reason)], isFullyParsed: false }
  }
  const { placed, problems } = parseManifests(file.text, file.name)
  const declarations = placed.map(({ object, position }) => ({ key: declarationKey(object), object, position }))
  return { declarations, problems, isFullyParsed: isWholeManifest(problems) }
}

/** Merges the objects of all files, in the order in which they must be applied, and reports duplicates as problems. */
export function mergeManifests(files: readonly ManifestContent[]): ManifestContent {
  const { byKey, repeated } = firstDeclarations(
    files.map(({ declarations }) => declarations),
    ({ key }) => key,
  )
  const problems = [
    ...files.flatMap((file) => file.problems),
    ...repeated.map(({ again, first }) => duplicateProblem(again, first)),
  ]
  return { declarations: [...byKey.values()].sort((a, b) => applyOrderRank(a) - applyOrderRank(b)), problems }
}

/**
 * Returns a key made of the group, kind, namespace and name. It omits the version, because all versions of a kind refer
 * to the same object.
 */
function declarationKey({ apiVersion = '', kind = '', metadata }: KubeObject): string {
  const group = apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''
  return [group, kind, metadata?.namespace ?? '', metadata?.name ?? ''].join('\u0000')
}

// Returns the sort rank of an object. The kinds that others depend on, such as Namespaces and CRDs, come first.
function applyOrderRank({ object }: ManifestDeclaration): number {
  const order = ['Namespace', 'CustomResourceDefinition', 'Node', 'IngressClass']
  const at = order.indexOf(object.kind ?? '')
  return at < 0 ? order.length : at
}

/** Creates the problem for an unreadable file. A problem must name an object, so the made-up kind `File` is used. */
function fileProblem(name: string, message: string): Problem {
  const object = { kind: 'File', name }
  const position = { file: name, line: 1 }
  return {
    code: 'API_MANIFEST_FILE',
    severity: 'error',
    object,
    path: '',
    message,
    fallback: 'this file is skipped',
    position,
  }
}

function duplicateProblem({ object, position }: ManifestDeclaration, first: ManifestDeclaration): Problem {
  const { namespace, name = '' } = object.metadata ?? {}
  return {
    code: 'API_MANIFEST_DUPLICATE',
    severity: 'warning',
    object: { kind: object.kind ?? '', ...(namespace ? { namespace } : {}), name },
    path: '',
    message: `already defined in ${first.position.file}:${first.position.line}`,
    fallback: 'this definition is skipped',
    position,
  }
}
