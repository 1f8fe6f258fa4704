// The one kubeconfig reader. client-node's own cannot merge files as client-go's `clientcmd` does, and loading it would
// cost a daemon two seconds at startup.

import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { decodeDocuments, decodeText } from '@kubewire/kube-model/manifest'
import { WatchError } from '../../api/watch-error.ts'
import type { ExecPlugin } from './exec-credentials.ts'

/** Selects a kubeconfig file and one of its contexts. */
export interface KubeconfigOptions {
  /** A file, or several joined like `$PATH`; default `$KUBECONFIG`, else `~/.kube/config`. */
  readonly path?: string
  /** The text itself instead of a file. */
  readonly text?: string
  /** Default: the file's `current-context`. */
  readonly context?: string
  /** Replaces the server's URL, as kubectl's `--server`. */
  readonly server?: string
  readonly env?: { readonly [name: string]: string | undefined }
}

/** The parts of a kubeconfig that a context selects. */
export interface KubeconfigContext {
  readonly contextName: string
  readonly namespace?: string
  readonly cluster: ClusterEntry
  readonly user: UserEntry
  /** Relative paths of the cluster count from here. */
  readonly directory: string
  /** The same for the user, who may be defined in another file; default `directory`. */
  readonly userDirectory?: string
}

interface ClusterEntry {
  readonly server?: string
  readonly 'certificate-authority'?: string
  readonly 'certificate-authority-data'?: string
  readonly 'insecure-skip-tls-verify'?: boolean
  readonly 'tls-server-name'?: string
  readonly 'proxy-url'?: string
  readonly extensions?: readonly { readonly name?: string; readonly extension?: unknown }[]
}

/** `users[].user`. */
export interface UserEntry {
  readonly token?: string
  readonly tokenFile?: string
  readonly username?: string
  readonly password?: string
  readonly 'client-certificate'?: string
  readonly 'client-certificate-data'?: string
  readonly 'client-key'?: string
  readonly 'client-key-data'?: string
  readonly as?: string
  readonly 'as-groups'?: readonly string[]
  readonly 'as-uid'?: string
  readonly 'as-user-extra'?: { readonly [key: string]: readonly string[] }
  readonly exec?: ExecPlugin
  readonly 'auth-provider'?: unknown
}

interface Named {
  readonly name?: string
  readonly cluster?: ClusterEntry
  readonly user?: UserEntry
  readonly context?: { readonly cluster?: string; readonly user?: string; readonly namespace?: string }
}

interface KubeconfigFile {
  readonly 'current-context'?: string
  readonly clusters?: readonly Named[]
  readonly users?: readonly Named[]
  readonly contexts?: readonly Named[]
  readonly directory: string
}

/** What a context of a kubeconfig names. Rejects with `INF_CONNECT` when something is missing. */
export async function readKubeconfig(options: KubeconfigOptions = {}): Promise<KubeconfigContext> {
  const files = await readFiles(options)
  const contextName = options.context ?? files.map((file) => file['current-context']).find((name) => name) ?? ''
  // Of several files, the first that defines a name counts (client-go merge rules).
  const find = (list: 'clusters' | 'users' | 'contexts', name: string | undefined): Found | undefined => {
    for (const file of files) {
      const entry = [file[list]].flat().find((candidate) => candidate?.name === name) ?? undefined
      if (entry !== undefined) return { entry, directory: file.directory }
    }
    return undefined
  }
  const context = find('contexts', contextName)?.entry.context
  if (context === undefined) throw kubeconfigError(`context "${contextName}" does not exist in the kubeconfig`)
  const cluster = find('clusters', context.cluster)
  const server = options.server ?? cluster?.entry.cluster?.server
  if (!server) throw kubeconfigError(`cluster "${context.cluster ?? ''}" has no server in the kubeconfig`)
  const user = find('users', context.user)
  return {
    contextName,
    ...(context.namespace === undefined ? {} : { namespace: context.namespace }),
    cluster: { ...cluster?.entry.cluster, server },
    user: user?.entry.user ?? {},
    ...(user === undefined || user.directory === cluster?.directory ? {} : { userDirectory: user.directory }),
    directory: cluster?.directory ?? '.',
  }
}

interface Found {
  readonly entry: Named
  readonly directory: string
}

async function readFiles({ path, text, env = process.env }: KubeconfigOptions): Promise<KubeconfigFile[]> {
  if (text !== undefined) return [parseFile(text, 'kubeconfig', '.')]
  const wanted = path || env['KUBECONFIG'] || join(homedir(), '.kube', 'config')
  const files: KubeconfigFile[] = []
  const names = wanted.split(delimiter).filter((name) => name !== '')
  for (const name of names) {
    try {
      files.push(parseFile(decodeText(await readFile(name)), name, dirname(name)))
    } catch (cause) {
      // Missing files of a list are skipped; a single one must be there.
      if (cause instanceof WatchError) throw cause
      if ((cause as NodeJS.ErrnoException).code !== 'ENOENT')
        throw kubeconfigError(`cannot read ${name}: ${(cause as Error).message}`)
    }
  }
  if (files.length === 0) throw kubeconfigError(`no kubeconfig found at ${wanted}`)
  return files
}

function parseFile(text: string, name: string, directory: string): KubeconfigFile {
  const [document = { value: {} }] = decodeDocuments(text)
  if ('error' in document) throw kubeconfigError(`${name}: expected YAML or JSON: ${document.error}`)
  return { ...(document.value as object), directory }
}

function kubeconfigError(message: string): WatchError {
  return new WatchError({ code: 'INF_CONNECT', step: 'connect', message: `kubeconfig: ${message}` })
}
