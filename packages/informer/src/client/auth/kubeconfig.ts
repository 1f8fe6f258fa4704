// Reads and merges kubeconfig files and resolves a context, for `connectCluster` and `connectKubeconfig`. The reader of
// `@kubernetes/client-node` is not used, because it cannot merge files as client-go's `clientcmd` does, and loading it
// would add a second to a daemon's startup.

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { decodeDocuments, decodeText } from '@kubewire/kube-model/manifest'
import { permanentError, WatchError } from '../../api/watch-error.ts'
import { errorCode } from '../transport/connection.ts'
import {
  type ClusterEntry,
  decodeKubeconfig,
  type KubeconfigFile,
  type NamedEntry,
  type UserEntry,
} from './kubeconfig-schema.ts'

/** Selects a kubeconfig file and one of its contexts. */
export interface KubeconfigOptions {
  /**
   * The path of the kubeconfig, or several paths separated as in `$PATH`. Defaults to `$KUBECONFIG`, or else
   * `~/.kube/config`.
   */
  readonly path?: string
  /** The content of a kubeconfig, to use instead of a file. */
  readonly text?: string
  /** The name of the context. Defaults to the kubeconfig's `current-context`. */
  readonly context?: string
  /** Overrides the server URL, like kubectl's `--server`. */
  readonly server?: string
  /** The environment from which `KUBECONFIG`, `HOME` and the proxy variables are read. Defaults to `process.env`. */
  readonly env?: { readonly [name: string]: string | undefined }
}

/** A resolved kubeconfig context, with its cluster and user entries. */
export interface KubeconfigContext {
  readonly contextName: string
  readonly namespace?: string
  readonly cluster: ClusterEntry
  readonly user: UserEntry
  /** The directory against which relative paths in `cluster` are resolved. */
  readonly directory: string
  /** The directory for relative paths in `user`, which may come from another file. Defaults to `directory`. */
  readonly userDirectory?: string
}

/** A kubeconfig file or entry with the place that it was read from. */
type WithOrigin<T> = T & {
  /** The directory against which relative paths are resolved. */
  readonly directory: string
  /** The absolute path of the file. A kubeconfig that was passed as text has none. */
  readonly path?: string | undefined
}

/** The file and name of each selected user. They are kept here so that a `KubeconfigContext` stays plain data. */
const userOrigins = new WeakMap<UserEntry, { readonly path: string; readonly name: string }>()

/**
 * Reads a kubeconfig and resolves the selected context, without connecting. Rejects with `INF_CONNECT` if a file is
 * unreadable or malformed, if the selected context does not exist, or if no server is set. If the `server` option is
 * set, no context needs to be selected.
 */
export async function readKubeconfig(options: KubeconfigOptions = {}): Promise<KubeconfigContext> {
  const contextOrError = await readContextOrError(options)
  if (contextOrError instanceof WatchError) throw contextOrError
  return contextOrError
}

/**
 * Like `readKubeconfig`, but returns the error instead of throwing it if nothing selects a cluster: no context is
 * named, and there is no `server` option. `connectCluster` may then fall back to the Pod's service account. It still
 * throws if the `path` option names only missing files.
 */
export async function readContextOrError(options: KubeconfigOptions): Promise<KubeconfigContext | WatchError> {
  const { path, text, env = process.env } = options
  const explicitPaths = path || env['KUBECONFIG']
  const paths = explicitPaths || join(env['HOME'] || homeDirectory(), '.kube', 'config')
  const files =
    text === undefined
      ? await readFiles(paths.split(delimiter), { isDefault: !explicitPaths })
      : [parseFile(text, 'text', '.')]
  const currentContext = files.map((file) => file['current-context']).find(Boolean)
  const contextName = options.context || currentContext || ''
  const context = findEntry(files, 'contexts', contextName)?.context
  const namedCluster = findEntry(files, 'clusters', context?.cluster)
  const server = options.server || namedCluster?.cluster?.server
  if (context === undefined) {
    const hasNoFile = files.length === 0
    const error = kubeconfigError(hasNoFile ? `no kubeconfig found at ${paths}` : missingContextMessage(contextName))
    const lacksNamedContext = contextName !== ''
    const lacksNamedFile = hasNoFile && Boolean(path)
    if (lacksNamedContext || lacksNamedFile) throw error
    // Nothing selects a cluster, so the caller may fall back. With the `server` option, no context is needed.
    if (!server) return error
  }
  if (!server) throw kubeconfigError(`cluster "${context?.cluster ?? ''}" has no server in the kubeconfig`)
  const namedUser = findEntry(files, 'users', context?.user)
  if (namedUser?.user && namedUser.path) userOrigins.set(namedUser.user, { path: namedUser.path, name: namedUser.name })
  const hasOwnUserDirectory = namedUser !== undefined && namedUser.directory !== namedCluster?.directory
  return {
    contextName,
    ...(context?.namespace ? { namespace: context.namespace } : {}),
    cluster: { ...namedCluster?.cluster, server: normalizeServerUrl(server) },
    user: namedUser?.user ?? {},
    ...(hasOwnUserDirectory ? { userDirectory: namedUser.directory } : {}),
    directory: namedCluster?.directory ?? '.',
  }
}

/**
 * Returns a function that reads a context's user again from the file that defined it, or `undefined` if there was no
 * file. The function gives `undefined` while that file is unreadable or malformed, or lacks the user.
 */
export function userRereaderOf(user: UserEntry): (() => Promise<UserEntry | undefined>) | undefined {
  const origin = userOrigins.get(user)
  if (origin === undefined) return undefined
  return async () =>
    findEntry(await readFiles([origin.path], { isDefault: false }).catch(() => []), 'users', origin.name)?.user
}

/**
 * Converts the URL scheme to lower case, or adds `http://` if there is none.
 *
 * COMPAT: kubectl treats `host:port` as plain HTTP, even if the cluster has a CA.
 */
export function normalizeServerUrl(server: string): string {
  return server.includes('://') ? server.replace(/^\w+/, (scheme) => scheme.toLowerCase()) : `http://${server}`
}

/** Creates the `INF_CONNECT` error for an unusable kubeconfig. */
export function kubeconfigError(message: string): WatchError {
  return permanentError({ code: 'INF_CONNECT', step: 'connect', message: `kubeconfig: ${message}` })
}

function missingContextMessage(contextName: string): string {
  if (contextName === '') return 'current-context is not set; set it with `kubectl config use-context`'
  return `context "${contextName}" does not exist in the kubeconfig`
}

// Returns the entry from the first file that defines `name`. An omitted name matches an entry with an empty name.
function findEntry(
  files: readonly WithOrigin<KubeconfigFile>[],
  list: 'clusters' | 'users' | 'contexts',
  name = '',
): WithOrigin<NamedEntry> | undefined {
  for (const file of files) {
    const entry = file[list]?.find((candidate) => candidate.name === name)
    if (entry !== undefined) return { ...entry, directory: file.directory, path: file.path }
  }
  return undefined
}

function homeDirectory(): string {
  try {
    return homedir()
  } catch {
    // The user is not in /etc/passwd.
    return '/'
  }
}

/** Reads the files, and skips the missing ones. `isDefault` is true for `~/.kube/config`. */
async function readFiles(
  paths: readonly string[],
  { isDefault }: { readonly isDefault: boolean },
): Promise<readonly WithOrigin<KubeconfigFile>[]> {
  const files: WithOrigin<KubeconfigFile>[] = []
  for (const name of paths) {
    const bytes = await readFile(name).catch((error: Error) => {
      // In a Pod, the user often has no access to the image's home directory. `existsSync` is then false, so the
      // default file counts as missing.
      const isAbsent = errorCode(error) === 'ENOENT' || (isDefault && !existsSync(name))
      if (isAbsent) return undefined
      throw kubeconfigError(`cannot read ${name}: ${error.message}`)
    })
    if (bytes) files.push({ ...parseFile(decodeText(bytes), name, dirname(name)), path: resolve(name) })
  }
  return files
}

function parseFile(text: string, name: string, directory: string): WithOrigin<KubeconfigFile> {
  // Only the first YAML document is used. A file without any is an empty kubeconfig.
  const [document = { value: {} }] = decodeDocuments(text)
  if ('error' in document) throw kubeconfigError(`${name}: expected YAML or JSON: ${document.error}`)
  const decoded = decodeKubeconfig(document.value)
  if ('error' in decoded) throw kubeconfigError(`${name}: ${decoded.error}`)
  return { ...decoded.value, directory }
}
