// Tests the options that are derived at startup from the flags and the machine.

import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createMetrics, parseFlags } from '@kubewire/daemon-kit'
import { defaultConfigPaths, ingressFlags } from '@kubewire/nginx-gen/internal'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createSelfSigned } from '../certificates/self-signed.ts'
import { createDaemonContext } from '../daemon-context.ts'
import { restoreLinks } from '../nginx/restore-links.ts'
import { createNoOpControlClient } from '../nginx/static-push.ts'
import { checkPorts } from '../startup/start-checks.ts'
import { streamNginxOptions } from '../startup/start-streams.ts'
import {
  buildControllerOptions,
  chooseTempDirectory,
  prepareConfigPaths,
  registerRequestMetrics,
} from './controller-options.ts'

const flagsOf = (...argv) => parseFlags(ingressFlags, argv, { dialect: 'pflag' }).values
const pair = await createSelfSigned({
  subject: [{ name: 'commonName', value: 'api' }],
  host: 'localhost',
  notBeforeMs: Date.now() - 3_600_000,
  notAfterMs: Date.now() + 3_600_000,
})

function runDirectory() {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-options-'))
  mkdirSync(join(directory, 'logs'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return directory
}

it('verifies the API server with --certificate-authority, and authenticates with --kubeconfig', async () => {
  const server = createServer(pair, ({ headers }, response) =>
    response
      .setHeader('content-type', 'application/json')
      .end(JSON.stringify({ user: headers.authorization ?? 'anonymous' })),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const [ca, config] = ['ca', 'config'].map((name) => join(runDirectory(), name))
  writeFileSync(ca, pair.cert)
  writeFileSync(
    config,
    JSON.stringify({
      'current-context': 'c',
      clusters: [{ name: 'c', cluster: { server: 'https://api.invalid', 'certificate-authority': ca } }],
      users: [{ name: 'c', user: { token: 'own' } }],
      contexts: [{ name: 'c', context: { cluster: 'c', user: 'c' } }],
    }),
  )
  const userWith = async (...argv) => {
    const flags = flagsOf(`--apiserver-host=https://localhost:${server.address().port}`, ...argv)
    const { cluster, shutdown } = await createDaemonContext(flags, { namespace: 'edge', name: 'edge-0' }, { info() {} })
    onTestFinished(() => shutdown.begin('test'))
    return (await cluster.request({ method: 'GET', path: '/version' })).user
  }
  await expect(userWith()).rejects.toThrow(/certificate/i)
  expect([await userWith(`--certificate-authority=${ca}`), await userWith(`--kubeconfig=${config}`)]).toEqual([
    'anonymous',
    'Bearer own',
  ])
})

it.runIf(process.platform === 'linux')(
  'controllerOptions includes the flags, the local addresses, the webhook port, the limits and a key matcher',
  () => {
    const options = buildControllerOptions(flagsOf('--validating-webhook=:8443', '--disable-catch-all'), false, 'west')
    expect(options).toMatchObject({
      host: { addresses: expect.arrayContaining(['127.0.0.1']), webhookPort: 8443, hasResolver: true },
      disableCatchAll: true,
      hasIngressClasses: false,
      zone: 'west',
      openFiles: expect.any(Number),
    })
    expect(options.backlog).toBeGreaterThanOrEqual(511)
    const foreign = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({
      type: 'pkcs8',
      format: 'pem',
    })
    expect([pair.key, foreign].map((key) => options.keyMatches(pair.cert, key))).toEqual([true, false])
  },
)

it.each([
  [0, 'www'],
  [101, undefined],
])('when running as UID %i, sets the worker user to %s', (uid, user) => {
  const getuid = vi.spyOn(process, 'getuid').mockReturnValue(uid)
  onTestFinished(() => getuid.mockRestore())
  const paths = { controlSocket: 'socket', tempDir: 'temp', streamDir: 'stream', pidFile: 'pid' }
  const flags = flagsOf('--nginx-user=www', '--enable-metrics', '--monitor-max-batch-size=7')
  expect(prepareConfigPaths(flags, { ...paths, runDir: runDirectory() }, 'lua')).toMatchObject({
    ...paths,
    user,
    maxMetricsBatch: 7,
  })
})

it('ignores --temp-directory when taking over an nginx whose cache is in the run directory', () => {
  const directory = runDirectory()
  const flags = flagsOf(`--run-directory=${directory}`, '--temp-directory=/bodies')
  expect([chooseTempDirectory(flagsOf(), false), chooseTempDirectory(flags, true)]).toEqual([
    defaultConfigPaths.tempDir,
    '/bodies',
  ])
  writeFileSync(join(directory, 'nginx.conf'), `proxy_cache_path ${directory}/temp/auth-cache;`)
  expect([chooseTempDirectory(flags, false), chooseTempDirectory(flags, true)]).toEqual(['/bodies', undefined])
})

it('creates no metric series for an unknown host or method', async () => {
  const metrics = createMetrics()
  const requests = registerRequestMetrics(flagsOf('--enable-metrics'), metrics, {})
  requests.setKnownHosts(new Set(['tea.test']))
  requests.consumeBatch(
    ['tea.test', 'invented.test'].map((host) => [host, 'shop', 'a', 'tea', '', '/', 'INVENTED', '200', 1]),
  )
  expect(await metrics.text()).toContain('invalid_method')
  expect(await metrics.text()).not.toMatch(/invented/i)
})

it('uses njs for streams only if it is installed and the workers can enter the run directory', () => {
  const runDir = runDirectory()
  const hasScript = (inaccessibleDirectory) =>
    streamNginxOptions({ flags: { 'nginx-modules-directory': runDir } }, { runDir, inaccessibleDirectory }).script !==
    undefined
  expect(hasScript()).toBe(false)
  writeFileSync(join(runDir, 'ngx_stream_js_module.so'), '')
  expect([hasScript(), hasScript('/root')]).toEqual([true, false])
})

it('restoreLinks keeps the Lua link of another version, and only logs a warning on failure', () => {
  const [runDir, warn] = [runDirectory(), vi.fn()]
  writeFileSync(join(runDir, 'lua-000000000000'), '')
  for (const lua of [fileURLToPath(new URL('../../../../packages/nginx-gen/src/lua', import.meta.url)), '/none'])
    restoreLinks(runDir, lua, { warn })
  expect([readdirSync(runDir).filter((name) => name.startsWith('lua-')).length, warn.mock.calls.length]).toEqual([2, 1])
})

it.each([
  [7, undefined],
  [undefined, 'nginx is not running'],
])('without Lua, with master PID %s, the controller is the owner and the health error is %s', async (pid, reason) => {
  const push = createNoOpControlClient(() => pid)
  expect([await push.isOwner(), await push.whyNotServing()]).toEqual([true, reason])
})

it.each([
  ['EACCES', 0],
  ['EMFILE', 6],
])('when binding fails with %s, checkPorts returns %i errors', async (code, count) => {
  expect(await checkPorts(flagsOf(), async () => code)).toHaveLength(count)
})
