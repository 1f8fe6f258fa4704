// Reads what the command line of `kubewire ui` names, and reads all of it again when a file changes: kubewire.yaml, the
// manifests and the Corefile.

import { statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { once } from '@kubewire/kube-model/internal'
import { configFileName } from '@kubewire/manifests/internal'
import { InputError } from '../../exit-code.ts'
import { readCorefileFlag } from '../../input/dns-input.ts'
import { selectEnvironments, withEnvironmentFlags } from '../../input/environment-values.ts'
import { ingressOptionsOf } from '../../input/ingress-flags.ts'
import { type InputValues, inputPathsOf } from '../../input/read-input.ts'
import type { Output } from '../../output/output.ts'
import type { DocumentFlags } from '../cluster-document.ts'
import { readClusterDocument } from './read-document.ts'
import { createUiSource, type ReadDocument, type UiSource } from './ui-source.ts'
import { createPathWatcher } from './watch-paths.ts'

/** The values of the command's flags, before an environment is selected. */
type UiValues = InputValues &
  Pick<DocumentFlags, 'cluster-cidr' | 'masquerade-all'> & { readonly env: string; readonly corefile: string }

/** Returns the input to serve. Rejects if the first read fails. */
export async function followInput(
  given: UiValues,
  explicitFlags: ReadonlySet<string>,
  givenOutput: Output,
): Promise<UiSource> {
  const output = { ...givenOutput, readStdin: once(() => givenOutput.readStdin()) }
  // A cluster stays the input if a kubewire.yaml appears, and does not become the input if that file disappears.
  const isLiveCluster = inputPathsOf(given).length === 0 && selectEnvironments(given).length === 0
  const namedPaths = [...inputPathsOf(given), ...(given.values ?? [])].filter((path) => path !== '-')
  const pipe = namedPaths.find(isPipe)
  const readCorefile = (): ReturnType<typeof readCorefileFlag> => readCorefileFlag(given, output)
  const currentCorefile = isPipe(given.corefile) ? once(readCorefile) : readCorefile
  let hasRead = false

  const read = async (addPaths: (paths: readonly string[]) => void): Promise<ReadDocument> => {
    if (hasRead && pipe)
      throw new InputError(`a file has changed, and ${pipe} cannot be read again; restart kubewire ui`)
    hasRead = true
    addPaths([...namedPaths, given.corefile].filter((path) => path !== '' && path !== '-'))
    const [environment] = isLiveCluster ? [] : selectEnvironments(given)
    const values = withEnvironmentFlags(given, explicitFlags, environment)
    if (!isLiveCluster && inputPathsOf(values).length === 0) throw new InputError(`${configFileName} no longer exists`)
    if (environment) addPaths([join(environment.config.directory, configFileName), ...inputPathsOf(values)])
    // `keyMatches` is a function that needs the private keys of TLS Secrets, so it cannot be sent to the browser.
    const { keyMatches: _keyMatches, ...ingressOptions } = ingressOptionsOf(values, explicitFlags)
    const corefile = await currentCorefile()
    const flags = {
      ingressOptions,
      'cluster-cidr': values['cluster-cidr'],
      'masquerade-all': values['masquerade-all'],
      ...(corefile && { corefile }),
    }
    const { readPaths = [], ...result } = await readClusterDocument(values, flags, output)
    if (environment) addPaths(readPaths.map((path) => resolve(environment.config.root, path)))
    return result
  }
  const watcher = createPathWatcher()
  return createUiSource({ read: () => watcher.track(read), changes: watcher.changes, rereadsOnRefresh: isLiveCluster })
}

function isPipe(path: string): boolean {
  try {
    return statSync(path).isFIFO()
  } catch {
    // Reading the path reports the error.
    return false
  }
}
