// `pnpm test:controllers`, as root: ingress-ts with the real cert-manager, Pebble and Argo Rollouts, on kube-apiserver.
// It needs `pnpm originals`, and builds test/originals/controllers, so `npm test` does not run it.
//
//   --only certificates|rollouts   runs one half
//   --controller FILE              tests another build of ingress-ts, such as that of a release

import { execFileSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { originalBinary, startRealApiServer } from '../../../harness/api-server.ts'
import { bundleDaemon, startDaemon } from '../../../harness/daemon.ts'
import { createNetns } from '../../../harness/netns.ts'
import { podNetwork } from './cluster.ts'
import { sites } from './sites.ts'

const { values } = parseArgs({ options: { only: { type: 'string' }, controller: { type: 'string' } } })
if (![undefined, 'certificates', 'rollouts'].includes(values.only))
  throw new Error(`expected certificates or rollouts after --only, got ${values.only}`)
const kubectl = originalBinary('kubectl')
const moduleDir = fileURLToPath(new URL('../../../originals/controllers', import.meta.url))
const go = (...args) =>
  execFileSync('go', args, { cwd: moduleDir, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] })
const sourceOf = (module) => go('list', '-m', '-f', '{{.Dir}}', module).trim()

console.log('building cert-manager, Pebble and Argo Rollouts')
const bin = fileURLToPath(new URL('../../../../node_modules/.cache/controllers/', import.meta.url))
go('build', '-o', bin, 'tool')
const crdDirectories = [
  join(sourceOf('github.com/cert-manager/cert-manager'), 'deploy/crds'),
  join(sourceOf('github.com/argoproj/argo-rollouts'), 'manifests/crds'),
  join(sourceOf('sigs.k8s.io/gateway-api'), 'config/crd/standard'),
]

// The namespace has no route out, and resolves only these names.
const hosts = ['localhost', ...sites.flatMap(({ names }) => names)].map((name) => `127.0.0.1 ${name}\n`).join('')
const netns = await createNetns('controllers', { hosts, 'resolv.conf': 'nameserver 127.0.0.1\n' })
await netns.addRoute('local', podNetwork, 'dev', 'lo')
const api = await startRealApiServer(netns)
try {
  const controller = values.controller === undefined ? await bundleDaemon('ingress-ts') : resolve(values.controller)
  const setup = { bin, kubectl, crdDirectories, controller, kubeconfig: api.kubeconfig, only: values.only }
  const daemon = 'test/ingress/lab/controllers/controllers-child.ts'
  const child = await startDaemon({ daemon, netns, args: [JSON.stringify(setup)] })
  child.onLine(console.log)
  const { exitCode } = await child.ended
  // The child exits with 2 after failed checks, which it has printed.
  if (exitCode !== 0 && exitCode !== 2) console.error(child.output())
  process.exitCode = exitCode === 0 ? 0 : 1
} finally {
  await api.close()
  await netns.close()
}
