// Reads the Kubernetes objects with which `kubewire explain` traces a connection. If the user may not list objects
// cluster-wide, it guesses the namespaces to read from the names of the client and the target.

import type { Input } from '@kubewire/analysis'
import { UsageError } from '../exit-code.ts'
import type { Output } from '../output/output.ts'
import { selectsCluster } from './cluster-flags.ts'
import { type InputValues, inputPathsOf, readFiles } from './read-input.ts'

/**
 * Reads the files, or the cluster if no file is given. `-n` only sets the default namespace here and does not filter
 * objects, because a connection can cross namespaces.
 */
export async function readConnectionInput(
  values: InputValues,
  clientAndTarget: readonly string[],
  output: Output,
): Promise<{ readonly input: Input; readonly namespace: string }> {
  if (inputPathsOf(values).length > 0) {
    if (selectsCluster(values)) throw new UsageError('expected files or a cluster, found both')
    return {
      input: await readFiles(values, output),
      namespace: values.namespace || (values.environment?.namespace ?? ''),
    }
  }
  const { readClusterInput } = await import('./read-cluster.ts')
  // Notes about missing permissions are shown only with `-v`.
  const quiet = { ...output, writeStderr: output.isVerbose ? output.writeStderr : () => {} }
  // These namespaces are read one by one if the user may not list objects cluster-wide.
  const guesses = [values.namespace, ...clientAndTarget.flatMap(possibleNamespaces), 'kube-system']
  const fallbackNamespaces = guesses.filter(looksLikeNamespace)
  const input = await readClusterInput({ ...values, namespace: '' }, quiet, {
    fallbackNamespaces,
    readsWorkloads: true,
  })
  return { input, namespace: values.namespace || (input.namespace ?? '') }
}

/**
 * Returns the parts of a name or URL that may be a namespace, such as `shop` in `deploy/shop/web` or `api.shop.svc`.
 */
function possibleNamespaces(argument: string): readonly string[] {
  const objectNamespace = /^\w+\/([^/]+)\//.exec(argument)?.[1]
  if (objectNamespace !== undefined) return [objectNamespace]
  const host = /^(?:https?:\/\/)?([^/:]+)/.exec(argument)?.[1] ?? ''
  // The namespace is the second label of a Service's name, and the third of a Pod's.
  return host.split('.').slice(1, 3)
}

/** Rejects guesses such as the numbers of an IP address, or the DNS label `svc`. */
function looksLikeNamespace(name: string): boolean {
  return /^[a-z][\w-]*$/.test(name) && name !== 'svc'
}
