// Implements `readManifests`, which turns manifest text into an `Input`. Reading does not stop at an error: whatever
// cannot be used is recorded in `problems` or `skipped`. A "placed" object is a parsed object with its position in a
// file (a `ManifestObject`).

import {
  clusterScopedKinds,
  deepEqual,
  groupBy,
  type KubeObject,
  type Problem,
  printRef,
  refOf,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { gatewayKindOf } from '@kubewire/kube-model/gateway'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { duplicateKeyProblems, parseFieldPath, receivedObject, withoutNulls } from '@kubewire/kube-model/internal'
import { type ManifestObject, parseManifests } from '@kubewire/kube-model/manifest'
import { isReadKind, typeMetaError } from './api-versions.ts'
import { checkGatewayObject } from './gateway-input.ts'
import type { Input, Skipped } from './input.ts'
import {
  directoryOf,
  type ManifestFile,
  placeholder,
  readKustomizations,
  skippedFile,
  skippedObject,
  whySkipFile,
  whySkipObject,
} from './repository-files.ts'

/** The result of validating an object. `object` is absent if it cannot be analysed. */
export interface CheckedObject {
  readonly object?: KubeObject
  readonly problems: readonly Problem[]
}

/** The options of `readManifests`. */
export interface ReadOptions {
  /** The namespace for objects that do not set one. Default: `default`. */
  readonly namespace?: string
  /** Checks an object against its schema. The default only drops null fields, as the API server does. */
  readonly validate?: (placed: ManifestObject) => CheckedObject
  /** Called before each file is parsed. */
  readonly onFile?: (file: ManifestFile) => void
}

/**
 * Parses YAML or JSON manifests as kubectl does, and infers what a cluster would add, such as cluster IPs and
 * endpoints. Pass the result to `explain`, `lint`, `diff` or `audit` to analyse several files, or to parse once for
 * many calls. Invalid documents are reported in `problems`.
 */
export function readManifests(source: string | readonly ManifestFile[], options: ReadOptions = {}): Input {
  const files = typeof source === 'string' ? [{ name: 'manifests', text: source }] : source
  const kustomizations = readKustomizations(files)
  const state: ReadState = { placed: [], problems: [], skipped: [] }
  for (const file of files) {
    options.onFile?.(file)
    const parsed = parseManifests(file.text, file.name)
    // A file that was found by scanning a directory, and not named by the user, may be something other than a manifest.
    // `roleOf` recognizes kustomizations and their patches, and `whySkipFile` examines the file's content.
    const reason = file.isDiscovered ? (kustomizations.roleOf(file.name) ?? whySkipFile(file, parsed)) : undefined
    if (reason !== undefined) {
      state.skipped.push(skippedFile(file, reason))
      continue
    }
    for (const problem of parsed.problems) state.problems.push(problem)
    const namespace = kustomizations.namespaceOf(file.name) ?? file.namespace ?? options.namespace
    for (const placed of withSourcePositions(parsed.placed, file))
      readObject({ ...placed, object: inNamespace(placed.object, namespace) }, file, options, state)
  }
  return inputOf(state)
}

/** A parsed object with its position, and the directory and cluster that it was read for. */
interface ReadObject extends ManifestObject {
  /**
   * The directory of the file that was read. For rendered text, `position` points to a source file that may be
   * elsewhere. If the file has a cluster, ` for CLUSTER` is appended, so that each cluster gets its own input.
   */
  readonly directory: string
  readonly cluster: string | undefined
}

interface ReadState {
  readonly placed: ReadObject[]
  readonly problems: Problem[]
  readonly skipped: Skipped[]
}

/** Adds an object to `state`, as placed or skipped, together with its problems. */
function readObject(placed: ManifestObject, file: ManifestFile, options: ReadOptions, state: ReadState): void {
  const reason = whySkipObject(placed.object)
  if (reason !== undefined) {
    state.skipped.push(skippedObject(nameOf(placed), placed.object, reason))
    return
  }
  const { object, problems } = checkObject(placed, options)
  // An object in a discovered file is skipped as a template if one of its errors quotes a placeholder such as `{{`.
  const isTemplate = file.isDiscovered && problems.some(({ message }) => placeholder.test(message))
  if (isTemplate) {
    state.skipped.push(skippedObject(nameOf(placed), placed.object, 'template'))
    return
  }
  if (object === undefined) state.skipped.push(skippedObject(nameOf(placed), placed.object, 'invalid'))
  else {
    const { cluster } = file
    const directory = directoryOf(file.name) + (cluster === undefined ? '' : ` for ${cluster}`)
    state.placed.push({ ...placed, object, directory, cluster })
  }
  for (const problem of problems) state.problems.push(problem)
  // A duplicate key is reported with a problem code that starts with `MODEL_`. In this package, that prefix means that
  // input could not be read, which is not the case here, so the code is replaced.
  for (const problem of duplicateKeyProblems(placed)) state.problems.push({ ...problem, code: 'CLI_DUPLICATE_KEY' })
}

/**
 * Validates an object. `isReadKind` is true for the kinds that are analysed. For other kinds, `validate` is not called,
 * and only a removed or misspelt apiVersion or kind is reported.
 */
function checkObject(placed: ManifestObject, { validate }: ReadOptions): CheckedObject {
  const { object, positionOf } = placed
  const checked = isReadKind(object) && validate ? validate(placed) : { object: receivedObject(object), problems: [] }
  const gatewayKind = gatewayKindOf(object)
  if (gatewayKind !== undefined && checked.object !== undefined)
    return checkGatewayObject(gatewayKind, withoutNulls(object), positionOf)
  const error = typeMetaError(object)
  if (error === undefined) return checked
  const problems: Problem[] = [
    {
      code: 'CLI_REFUSED',
      severity: 'error',
      object: refOf(withDefaultNamespace(object)),
      ...error,
      fallback: 'the API server rejects the object',
      position: positionOf([error.path]),
    },
  ]
  // An object whose only error is an outdated apiVersion is still analysed.
  return isReadKind(object) && checked.problems.length === 0 ? { ...checked, problems } : { problems }
}

/**
 * If the file is rendered output (of Helm or kustomize), gives each object the position of its definition in the source
 * files, provided that exactly one definition has its kind and name. Other objects are located by their line.
 */
function withSourcePositions(objects: readonly ManifestObject[], file: ManifestFile): readonly ManifestObject[] {
  const kindAndName = ({ object }: ManifestObject): string => `${object.kind} ${object.metadata?.name}`
  const definitions = groupBy(
    (file.sources ?? []).flatMap(({ text, name }) => parseManifests(text, name).placed),
    kindAndName,
  )
  return objects.map((placed) => {
    const [definition, ...others] = definitions.get(kindAndName(placed)) ?? []
    const isUnique = definition !== undefined && others.length === 0
    return isUnique ? { ...definition, object: placed.object } : locatedByLine(placed, file)
  })
}

/** Maps the positions of an object in rendered text back to the source file. */
function locatedByLine(placed: ManifestObject, { locate }: ManifestFile): ManifestObject {
  if (locate === undefined) return placed
  return {
    ...placed,
    position: locate(placed.position.line),
    positionOf: (path) => locate(placed.positionOf(path).line),
    duplicateKeys: (placed.duplicateKeys ?? []).map(({ path, position, earlier }) => ({
      path,
      position: locate(position.line),
      earlier: locate(earlier.line),
    })),
  }
}

function inNamespace(object: KubeObject, namespace: string | undefined): KubeObject {
  if (!namespace || object.metadata?.namespace || clusterScopedKinds.has(object.kind ?? '')) return object
  return { ...object, metadata: { ...object.metadata, namespace } }
}

/**
 * Builds the `Input`. `borrowed` are Gateways and related objects from other directories. They are added only to the
 * snapshot, so that routes can attach to them.
 */
function inputOf({ placed, problems, skipped }: ReadState, borrowed: readonly ReadObject[] = []): Input {
  const analysed = placed.filter(({ object }) => isReadKind(object))
  const others = placed.filter(({ object }) => !isReadKind(object))
  // The last entry of a name wins, so an analysed object hides a custom resource of the same kind and name.
  const byName = new Map([...others, ...analysed].map((one) => [nameOf(one), one]))
  const repeated = [...groupBy(analysed, nameOf).values()].filter((copies) => copies.length > 1)
  const inferred = manifestSnapshot([...borrowed, ...analysed].map(({ object }) => object))

  // If two directories define the same object, they are taken to be different environments, such as staging and
  // production, and the result also offers one input per directory. A repeated Namespace object does not count.
  const hasEnvironments = repeated.some(
    (copies) => copies[0]?.object.kind !== 'Namespace' && groupBy(copies, directoryAt).size > 1,
  )
  // The inputs of the directories are built on first use.
  let directoryInputs: readonly Input[] | undefined
  const directories = (): readonly Input[] => {
    directoryInputs ??= splitByDirectory(placed, sharedGatewayObjects(analysed))
    return directoryInputs
  }
  const distinctProblems = new Map(problems.map((one) => [JSON.stringify(one), one])).values()
  return {
    objects: [...analysed, ...others].map(({ object }) => object),
    snapshot: inferred.snapshot,
    problems: [...distinctProblems, ...repeated.flatMap(duplicateProblems), ...inferred.problems],
    positions: new Map([...byName].map(([name, { position }]) => [name, position])),
    positionOf: (ref, path) => byName.get(ref)?.positionOf(parseFieldPath(path)),
    skipped,
    ...(hasEnvironments ? { directories } : {}),
  }
}

const directoryAt = ({ directory }: ReadObject): string => directory

/** Returns one input per directory. A directory with Gateway API objects borrows the `shared` ones of the others. */
function splitByDirectory(placed: readonly ReadObject[], shared: readonly ReadObject[]): readonly Input[] {
  return [...groupBy(placed, directoryAt)].map(([directory, part]) => {
    const cluster = part[0]?.cluster
    const usesGatewayApi = part.some(({ object }) => gatewayKindOf(object))
    const borrowed = usesGatewayApi ? shared.filter((one) => one.directory !== directory) : []
    const input = inputOf({ placed: [...part], problems: [], skipped: [] }, borrowed)
    return { directory, ...(cluster === undefined ? {} : { cluster }), ...input }
  })
}

/**
 * Returns the objects that routes need in order to attach, such as Gateways and ReferenceGrants. They usually have
 * their own directory, so the other directories borrow them. An object with conflicting definitions is left out.
 */
function sharedGatewayObjects(analysed: readonly ReadObject[]): readonly ReadObject[] {
  const kinds = ['GatewayClass', 'Gateway', 'ListenerSet', 'ReferenceGrant', 'Namespace']
  const wanted = analysed.filter(({ object }) => kinds.includes(object.kind ?? ''))
  return [...groupBy(wanted, nameOf).values()].flatMap(([first, ...rest]) =>
    first !== undefined && rest.every(({ object }) => deepEqual(object, first.object)) ? first : [],
  )
}

function nameOf({ object }: ManifestObject): string {
  return printRef(refOf(withDefaultNamespace(object)))
}

function duplicateProblems(copies: readonly ManifestObject[]): readonly Problem[] {
  return copies.slice(1).map(({ object, position }, index) => ({
    code: 'CLI_DUPLICATE_OBJECT',
    severity: 'warning',
    object: refOf(withDefaultNamespace(object)),
    path: 'metadata.name',
    message: `duplicate object, also defined at ${copies[index]?.position.file}:${copies[index]?.position.line}`,
    fallback: 'the last definition is used',
    position,
  }))
}
