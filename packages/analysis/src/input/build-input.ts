// Builds an `Input`, the data that every analysis takes, from the objects that `readManifests` has parsed. It infers
// what a cluster would add, and reports duplicate objects. If several directories define the same object, the result
// also offers one `Input` for each directory, which is built in the same way.

import { deepEqual, type Problem, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { gatewayKindOf } from '@kubewire/kube-model/gateway'
import { manifestSnapshot } from '@kubewire/kube-model/infer'
import { parseFieldPath } from '@kubewire/kube-model/internal'
import type { ManifestObject } from '@kubewire/kube-model/manifest'
import { isAnalysedKind } from './api-versions.ts'
import type { Input, InternalInput, InternalSkipped } from './input.ts'

/** A parsed object with its position, and the directory and cluster that it was read for. */
interface ObjectInDirectory extends ManifestObject {
  /**
   * The directory of the file that was read. For rendered text, `position` points to a source file that may be
   * elsewhere. If the file has a cluster, ` for CLUSTER` is appended, so that each cluster gets its own input.
   */
  readonly directory: string
  readonly cluster: string | undefined
}

/** What has been collected from the files so far. */
export interface ReadState {
  readonly parsedObjects: ObjectInDirectory[]
  readonly problems: Problem[]
  readonly skipped: InternalSkipped[]
}

/**
 * Builds the `Input`. `sharedObjects` are Gateways and related objects from other directories. They are added only to
 * the snapshot, so that routes can attach to them.
 */
export function buildInput(
  { parsedObjects, problems, skipped }: ReadState,
  sharedObjects: readonly ObjectInDirectory[] = [],
): InternalInput {
  const analysed = parsedObjects.filter(({ object }) => isAnalysedKind(object))
  const others = parsedObjects.filter(({ object }) => !isAnalysedKind(object))
  // The last entry of a name wins, so an analysed object hides a custom resource of the same kind and name.
  const byName = new Map([...others, ...analysed].map((one) => [printedRefOf(one), one]))
  const duplicateGroups = [...Map.groupBy(analysed, printedRefOf).values()].filter((copies) => copies.length > 1)
  const inferred = manifestSnapshot([...sharedObjects, ...analysed].map(({ object }) => object))

  // If two directories define the same object, they are taken to be different environments, such as staging and
  // production, and the result also offers one input per directory. A repeated Namespace object does not count.
  const repeated = duplicateGroups.filter((copies) => Map.groupBy(copies, directoryAt).size > 1).flat()
  const hasEnvironments = repeated.some(({ object }) => object.kind !== 'Namespace')
  // The inputs of the directories are built on first use.
  let directoryInputs: readonly Input[] | undefined
  const directories = (): readonly Input[] => {
    directoryInputs ??= splitByDirectory(parsedObjects, sharedGatewayObjects(analysed))
    return directoryInputs
  }
  const distinctProblems = new Map(problems.map((one) => [JSON.stringify(one), one])).values()
  return {
    objects: [...analysed, ...others].map(({ object }) => object),
    snapshot: inferred.snapshot,
    problems: [...distinctProblems, ...duplicateGroups.flatMap(duplicateProblems), ...inferred.problems],
    positions: new Map([...byName].map(([name, { position }]) => [name, position])),
    positionOf: (ref, path) => byName.get(ref)?.positionOf(parseFieldPath(path)),
    skipped,
    ...(hasEnvironments
      ? { directories }
      : repeated.length > 0 && { repeatedNamespaces: repeated.map(({ object }) => object) }),
  }
}

const directoryAt = ({ directory }: ObjectInDirectory): string => directory

/** Returns one input per directory. A directory with Gateway API objects also gets the others' `shared` objects. */
function splitByDirectory(
  parsedObjects: readonly ObjectInDirectory[],
  shared: readonly ObjectInDirectory[],
): readonly Input[] {
  return [...Map.groupBy(parsedObjects, directoryAt)].map(([directory, part]) => {
    const cluster = part[0]?.cluster
    const usesGatewayApi = part.some(({ object }) => gatewayKindOf(object))
    const sharedObjects = usesGatewayApi ? shared.filter((one) => one.directory !== directory) : []
    const input = buildInput({ parsedObjects: [...part], problems: [], skipped: [] }, sharedObjects)
    return { directory, ...(cluster === undefined ? {} : { cluster }), ...input }
  })
}

/**
 * Returns the objects that routes need in order to attach, such as Gateways and ReferenceGrants. They usually have
 * their own directory, so they are shared with the others. An object with conflicting definitions is not shared.
 */
function sharedGatewayObjects(analysed: readonly ObjectInDirectory[]): readonly ObjectInDirectory[] {
  const kinds = ['GatewayClass', 'Gateway', 'ListenerSet', 'ReferenceGrant', 'Namespace']
  const candidates = analysed.filter(({ object }) => kinds.includes(object.kind ?? ''))
  return [...Map.groupBy(candidates, printedRefOf).values()].flatMap(([first, ...rest]) =>
    first !== undefined && rest.every(({ object }) => deepEqual(object, first.object)) ? first : [],
  )
}

/** Returns `Kind namespace/name` for an object, applying the default namespace. */
export function printedRefOf({ object }: ManifestObject): string {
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
