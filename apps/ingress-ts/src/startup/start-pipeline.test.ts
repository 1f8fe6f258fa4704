import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { createMetrics, parseFlags } from '@kubewire/daemon-kit'
import { ingressFlags } from '@kubewire/nginx-gen/internal'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createNginxFiles } from '../nginx/nginx-files.ts'
import { startPipeline } from './start-pipeline.ts'

it.each([
  ['enables session checks and host ownership by default', {}, {}],
  ['warns about an untested nginx version', { nginxVersion: '9.0.0' }, { warns: true }],
  [
    'disables session checks if the workers cannot enter the run directory',
    { inaccessibleDirectory: '/closed' },
    { hasSessions: false },
  ],
  ['disables host ownership with --watch-namespace', { argv: ['--watch-namespace=shop'] }, { hasOwners: false }],
  [
    'reads its Pod with --enable-topology-aware-routing',
    { argv: ['--enable-topology-aware-routing'] },
    { readsPod: true },
  ],
])('startPipeline %s', async (_, { argv = [], nginxVersion = '1.26.3', inaccessibleDirectory }, expected) => {
  const runDir = mkdtempSync(join(tmpdir(), 'kwtest-'))
  onTestFinished(() => rmSync(runDir, { recursive: true }))
  const { values: flags } = parseFlags(ingressFlags, [`--run-directory=${runDir}`, ...argv], { dialect: 'pflag' })
  const files = { ...(await createNginxFiles(runDir, userInfo().username)), inaccessibleDirectory }
  const [log, cluster] = [{ info() {}, warn: vi.fn() }, { request: vi.fn(async () => ({})) }]
  const base = { flags, log, cluster, pod: { namespace: 'edge', name: 'edge-0' }, metrics: createMetrics() }
  const { options } = (await startPipeline(base, { clusterState: {} }, { files, nginxVersion })).options
  expect({
    warns: log.warn.mock.calls.some(([, fields]) => fields?.newestTested),
    hasSessions: JSON.stringify(options).includes(files.sessionsDir),
    hasOwners: options.hostOwnersConfigMap !== '',
    readsPod: cluster.request.mock.calls.length > 0,
  }).toEqual({ warns: false, hasSessions: true, hasOwners: true, readsPod: false, ...expected })
})
