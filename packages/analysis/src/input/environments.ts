// Splits an `Input` (the Kubernetes objects to analyse) into environments, such as staging and production. A repository
// often defines one object in several directories, one for each overlay or cluster. The commands `explain`, `diff` and
// `lint` analyse these separately.

import { type KubeObject, printRef, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import type { Input } from './input.ts'
import { toInput } from './to-input.ts'

/** The objects of one directory: an element of `input.directories()`. */
type DirectoryInput = Input

/** Returns `Kind namespace/name` for an object, applying the default namespace. */
export const printObjectRef = (object: KubeObject): string => printRef(refOf(withDefaultNamespace(object)))

/** Returns the `Kind namespace/name` of each object that is defined more than once. */
export function duplicateObjectRefs({ problems }: Input): ReadonlySet<string> {
  return new Set(problems.filter(({ code }) => code === 'CLI_DUPLICATE_OBJECT').map(({ object }) => printRef(object)))
}

/** Reports whether an object is an Ingress or route that names the host. */
export const routesHost = (object: KubeObject, host: string): boolean =>
  /^Ingress$|Route$/.test(object.kind ?? '') && JSON.stringify(object).includes(`"${host}"`)

/** Returns the directories that define any of the objects, each given as `Kind namespace/name`. */
export function directoriesDefining(input: Input, objectRefs: ReadonlySet<string>): readonly DirectoryInput[] {
  return (input.directories?.() ?? []).filter(({ objects }) =>
    objects.some((object) => objectRefs.has(printObjectRef(object))),
  )
}

/**
 * Returns the input as it would be deployed with the `chosen` directory. `conflicting` lists the directories that
 * define the same objects as `chosen`. Each directory other than `chosen` is kept as follows:
 *
 * - If Flux or Argo CD assigns both it and `chosen` to a cluster, it is kept if that is the same cluster.
 * - Otherwise, it is kept unless it is in `conflicting`.
 */
export function buildEnvironmentInput(
  input: Input,
  chosen: DirectoryInput,
  conflicting: readonly DirectoryInput[],
): Input {
  const isKept = ({ cluster, directory }: DirectoryInput): boolean =>
    cluster === undefined || chosen.cluster === undefined
      ? !conflicting.some((one) => one.directory === directory)
      : cluster === chosen.cluster
  const others = (input.directories?.() ?? []).filter((one) => one.directory !== chosen.directory && isKept(one))
  // The result is a single environment, so it has no `directories`. `chosen` comes last, so that its definitions win.
  const { directories: _, ...whole } = input
  return { ...whole, ...toInput([...others, chosen].flatMap(({ objects }) => objects)) }
}
