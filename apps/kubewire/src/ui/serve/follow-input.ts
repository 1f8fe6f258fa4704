// Reads what the command line of `kubewire ui` names, and reads all of it again when a file changes: kubewire.yaml, the
// manifests and the Corefile.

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
import { readPipes, withPipesAsFiles } from './kept-pipes.ts'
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
  const namedPaths = [given.corefile, ...inputPathsOf(given), ...(given.values ?? [])].filter(
    (path) => path !== '' && path !== '-',
  )
  const pipeTexts = await readPipes([...namedPaths, ...(given.values ?? [])], output)
  const readCorefile = async (): ReturnType<typeof readCorefileFlag> => {
    const text = pipeTexts.get(given.corefile)
    return text === undefined ? readCorefileFlag(given, output) : { text, fileName: given.corefile }
  }

  const read = async (addPaths: (paths: readonly string[]) => void): Promise<ReadDocument> => {
    addPaths(namedPaths.filter((path) => !pipeTexts.has(path)))
    const [environment] = isLiveCluster ? [] : selectEnvironments(given)
    const values = withEnvironmentFlags(given, explicitFlags, environment)
    if (!isLiveCluster && inputPathsOf(values).length === 0) throw new InputError(`${configFileName} no longer exists`)
    if (environment) addPaths([join(environment.config.directory, configFileName), ...inputPathsOf(values)])
    // `keyMatches` is a function that needs the private keys of TLS Secrets, so it cannot be sent to the browser.
    const { keyMatches: _keyMatches, ...ingressOptions } = ingressOptionsOf(values, explicitFlags)
    const corefile = await readCorefile()
    const flags = {
      ingressOptions,
      'cluster-cidr': values['cluster-cidr'],
      'masquerade-all': values['masquerade-all'],
      ...(corefile && { corefile }),
    }
    const { readPaths = [], ...result } = await withPipesAsFiles(values.values ?? [], pipeTexts, (files) =>
      readClusterDocument({ ...values, values: files, pipeTexts }, flags, output),
    )
    if (environment) addPaths(readPaths.map((path) => resolve(environment.config.root, path)))
    return result
  }
  const watcher = createPathWatcher()
  return createUiSource({ read: () => watcher.track(read), changes: watcher.changes, rereadsOnRefresh: isLiveCluster })
}
