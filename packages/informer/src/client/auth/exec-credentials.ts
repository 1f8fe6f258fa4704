// Runs the exec credential plugin of a kubeconfig user and caches its credentials. Source: client-go
// `plugin/pkg/client/auth/exec`.

import { spawn } from 'node:child_process'
import { isatty } from 'node:tty'
import { decodeDocuments } from '@kubewire/kube-model/manifest'
import { WatchError } from '../../api/watch-error.ts'
import { errorCode } from '../transport/connection.ts'
import { decodePluginOutput, type ExecCredential, type ExecPlugin } from './kubeconfig-schema.ts'

/** The plugin's time limit, which is long enough for the user to sign in with a browser. */
const timeoutMs = 300_000
const maxOutputBytes = 1024 * 1024
/** Credentials are renewed this long before they expire, so that they do not expire while a request is in flight. */
const renewBeforeMs = 10_000

/**
 * Returns a provider that runs `plugin` on demand and caches the result until it expires or `forget` is called.
 * Concurrent callers share one run, which only the first caller's `signal` cancels. `clusterInfo` returns the server's
 * address and CA for the plugin, and is called only if the plugin sets `provideClusterInfo`.
 */
export function createExecCredentialProvider(
  plugin: ExecPlugin,
  clusterInfo: () => Promise<object>,
): { credentials(signal?: AbortSignal): Promise<ExecCredential>; forget(): void } {
  let cached: ExecCredential | undefined
  let running: Promise<ExecCredential> | undefined
  const renew = async (signal?: AbortSignal): Promise<ExecCredential> => {
    cached = await obtainPluginCredential(plugin, plugin.provideClusterInfo ? await clusterInfo() : undefined, signal)
    return cached
  }
  return {
    credentials: (signal) => {
      const expiresAt = cached?.expirationTimestamp
      const isExpiring = expiresAt !== undefined && Date.parse(expiresAt) - renewBeforeMs <= Date.now()
      if (cached !== undefined && !isExpiring) return Promise.resolve(cached)
      running ??= renew(signal).finally(() => {
        running = undefined
      })
      return running
    },
    forget: () => {
      cached = undefined
    },
  }
}

async function obtainPluginCredential(
  plugin: ExecPlugin,
  cluster: object | undefined,
  signal?: AbortSignal,
): Promise<ExecCredential> {
  // File descriptor 0 is stdin.
  const interactive = plugin.interactiveMode !== 'Never' && isatty(0)
  if (plugin.interactiveMode === 'Always' && !interactive) throw pluginError(plugin, 'needs a terminal')
  const output = await runPluginCommand(plugin, { interactive, cluster }, signal)
  // `decodeDocuments` parses the text, and `decodePluginOutput` checks the fields of the result.
  const [document] = decodeDocuments(output)
  // Omit the parser's message, because it would quote the output, which may contain a secret.
  if (document === undefined || 'error' in document) throw pluginError(plugin, 'did not print valid JSON')
  const decoded = decodePluginOutput(document.value)
  if ('error' in decoded) throw pluginError(plugin, `did not print valid JSON: ${decoded.error}`)
  const { apiVersion, status = {} } = decoded.value
  if (apiVersion && plugin.apiVersion && apiVersion !== plugin.apiVersion)
    throw pluginError(plugin, `returned ${apiVersion}, but the kubeconfig asks for ${plugin.apiVersion}`)
  if (Boolean(status.clientCertificateData) !== Boolean(status.clientKeyData))
    throw pluginError(plugin, 'returned only one of certificate and key')
  if (!status.token && !status.clientKeyData) throw pluginError(plugin, 'returned neither a token nor a certificate')
  return status
}

/** Runs the plugin's command and resolves to its standard output. `spec` is passed in KUBERNETES_EXEC_INFO. */
function runPluginCommand(
  plugin: ExecPlugin,
  spec: { readonly interactive: boolean; readonly cluster: object | undefined },
  signal: AbortSignal | undefined,
): Promise<string> {
  const { apiVersion = 'client.authentication.k8s.io/v1', command = '', installHint = 'it is not installed' } = plugin
  const env = {
    ...process.env,
    ...Object.fromEntries((plugin.env ?? []).map(({ name, value }) => [name, value])),
    KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion, kind: 'ExecCredential', spec }),
  }
  return new Promise((resolve, reject) => {
    // stderr is inherited instead of piped, because a background process started by the plugin would keep the pipe
    // open.
    const child = spawn(command, plugin.args ?? [], {
      env,
      stdio: [spec.interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    })
    const cleanUp = (): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', abort)
      child.stdout?.destroy()
      child.unref()
    }
    const fail = (reason: string): void => {
      if (child.pid !== undefined) child.kill()
      cleanUp()
      reject(pluginError(plugin, `failed: ${reason}`))
    }
    const abort = (): void => fail('it was cancelled')
    const timer = setTimeout(() => fail(`no result after ${timeoutMs / 1000} s`), timeoutMs)
    let output = ''
    child.on('error', (error) => fail(errorCode(error) === 'ENOENT' ? installHint : error.message))
    // If file descriptors have run out, the child has no `stdout`, and an `error` event follows.
    child.stdout?.setEncoding('utf8').on('data', (chunk: string) => {
      output += chunk
      if (output.length > maxOutputBytes) fail('its output is too long')
    })
    child.once('close', (status, killedBy) => {
      if (status !== 0) return fail(`it ended with ${status ?? killedBy}`)
      cleanUp()
      resolve(output)
    })
    signal?.addEventListener('abort', abort)
    if (signal?.aborted) abort()
  })
}

function pluginError({ command }: ExecPlugin, problem: string): WatchError {
  const message = `the credential plugin "${command}" ${problem}`
  return new WatchError({ code: 'INF_UNAUTHORIZED', step: 'connect', message })
}
