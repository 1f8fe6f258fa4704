import { getEventListeners } from 'node:events'
import { afterEach, expect, it, vi } from 'vitest'
import { createExecCredentialProvider } from './exec-credentials.ts'

afterEach(() => vi.useRealTimers())

const shell = (script) => ({ command: 'sh', args: ['-c', script] })
const printing = (output) => shell(`echo '${JSON.stringify(output)}'`)
const run = (plugin, signal) =>
  createExecCredentialProvider(plugin, async () => ({ server: 'https://api' })).credentials(signal)
const printsItsInput = shell(`printf "status: {token: '%s'}" "$KUBERNETES_EXEC_INFO$(cat)"`)

it.each([
  ['failed: it is not installed', { command: 'kubewire-no-such-plugin' }],
  ['failed: see the wiki', { command: 'kubewire-no-such-plugin', installHint: 'see the wiki' }],
  ['failed: spawn /dev/null EACCES', { command: '/dev/null', installHint: 'see the wiki' }],
  ['failed: it ended with 3', shell('exit 3')],
  ['failed: it ended with SIGTERM', shell('kill $$')],
  ['did not print valid JSON', { command: 'echo' }],
  ['did not print valid JSON', shell(`echo '{"token": "secret'`)],
  ['returned b, but the kubeconfig asks for a', { ...printing({ apiVersion: 'b' }), apiVersion: 'a' }],
  ['returned only one of certificate and key', printing({ status: { token: 'a', clientKeyData: 'key' } })],
  ['returned neither a token nor a certificate', printing({ apiVersion: 'b' })],
])('reports that the plugin %s', async (what, plugin) => {
  const message = `the credential plugin "${plugin.command}" ${what}`
  await expect(run(plugin)).rejects.toMatchObject({ code: 'INF_UNAUTHORIZED', step: 'connect', message })
})

it('names the field if the plugin prints a value of the wrong type', async () => {
  await expect(run(printing({ status: { token: 5 } }))).rejects.toThrow('did not print valid JSON: status.token')
})

it.each([
  [{}, { interactive: false }],
  [{ provideClusterInfo: true }, { interactive: false, cluster: { server: 'https://api' } }],
])('passes KUBERNETES_EXEC_INFO and no standard input to a plugin configured with %j', async (more, spec) => {
  const { token } = await run({ ...printsItsInput, interactiveMode: 'Never', ...more })
  expect(JSON.parse(token)).toEqual({ apiVersion: 'client.authentication.k8s.io/v1', kind: 'ExecCredential', spec })
})

it('fails if the plugin has not finished after five minutes', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const pending = run(shell('exec sleep 1'))
  vi.advanceTimersByTime(300_000)
  await expect(pending).rejects.toThrow('no result after 300 s')
})

it('cancels the plugin if the signal aborts before or after it starts', async () => {
  const stop = new AbortController()
  const pending = run(shell('exec sleep 1'), stop.signal)
  stop.abort()
  await expect(pending).rejects.toThrow('it was cancelled')
  await expect(run(shell('exec sleep 1'), stop.signal)).rejects.toThrow('it was cancelled')
})

it('leaves no timer or abort listener after the plugin has finished', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const { signal } = new AbortController()
  await run(printing({ status: { token: 'a' } }), signal)
  expect([vi.getTimerCount(), getEventListeners(signal, 'abort')]).toEqual([0, []])
})
