// The same test against mini-apiserver and against the real kube-apiserver.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { resourcePath } from '@kubewire/informer'
import { connectKubeconfig } from '@kubewire/informer/kubeconfig'
import type { KubeObject } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
// Loaded now, so that no test's time limit pays for it.
import '../../apps/kubewire/src/commands/explain.ts'
import '../../apps/kubewire/src/input/read-cluster.ts'
import { runCli } from '../../apps/kubewire/src/run-cli.ts'
import { startRealServer } from '../informer/real-server.ts'

/** Starts one, with a kubeconfig file and a client. */
export async function startServer(which: string) {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-server-'))
  const server = which === 'real' ? await startRealServer() : await createMiniApiServer()
  const writeKubeconfig = (name: string, user: object = {}, namespace?: string) => {
    const path = join(directory, name)
    const text =
      'kubeconfig' in server
        ? server.kubeconfig()
        : JSON.stringify({
            'current-context': 'test',
            clusters: [{ name: 'test', cluster: { server: server.url, 'insecure-skip-tls-verify': true } }],
            users: [{ name: 'test', user: { token: server.token, ...user } }],
            contexts: [{ name: 'test', context: { cluster: 'test', user: 'test', namespace } }],
          })
    writeFileSync(path, text)
    return path
  }
  const kubeconfig = writeKubeconfig('admin')
  const cluster = await connectKubeconfig({ path: kubeconfig })
  const pathOf = ({ apiVersion = '', kind = '', metadata }: KubeObject) => {
    const [version = '', group = ''] = apiVersion.split('/').reverse()
    const plural = `${kind.toLowerCase().replace(/s$/, 'se').replace(/cy$/, 'cie')}s`
    return resourcePath({ group, version, plural, isNamespaced: true }, { namespace: metadata?.namespace ?? '' })
  }
  const create = async (object: KubeObject & { readonly status?: unknown }) => {
    const { metadata, status } = object
    const path = pathOf(object)
    await cluster.request({ method: 'POST', path, body: object })
    const patch = { method: 'PATCH', contentType: 'application/merge-patch+json' } as const
    if (status) await cluster.request({ ...patch, path: `${path}/${metadata?.name}/status`, body: { status } })
  }
  return {
    cluster,
    kubeconfig,
    writeKubeconfig,
    /** Creates objects, with their status. */
    async create(given: string | readonly KubeObject[]) {
      for (const object of typeof given === 'string' ? parseManifests(given, 'test').objects : given)
        await create(object)
    },
    remove: (object: KubeObject) =>
      cluster.request({
        method: 'DELETE',
        path: `${pathOf(object)}/${object.metadata?.name}`,
        query: { gracePeriodSeconds: 0 },
      }),
    async close() {
      await cluster.close()
      await server.close()
      rmSync(directory, { recursive: true })
    },
  }
}

/** Runs the command line in this process. */
export async function kubewire(line: string) {
  const said = { data: '', notes: '' }
  const code = await runCli(line.split(' '), {
    writeStdout: (text) => {
      said.data += text
    },
    writeStderr: (text) => {
      said.notes += text
    },
    readStdin: async () => '',
    hasColour: false,
  })
  return { code, ...said }
}
