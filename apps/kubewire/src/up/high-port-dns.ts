// Runs coredns-ts, this project's CoreDNS, on an unprivileged loopback port. `kubewire up` uses it to run its demo
// cluster without root.

import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { DemoApiServer } from './api-server.ts'
import { highPortCorefile } from './corefile.ts'
import { type DaemonProcess, startDaemon } from './daemon-process.ts'
import { bundlePath } from './daemons.ts'

/**
 * Starts coredns-ts with the cluster's Corefile, rewritten to serve DNS on `port` and the `ready` plugin on `port + 2`.
 */
export async function startHighPortDns(
  stateDirectory: string,
  api: DemoApiServer,
  port: number,
): Promise<DaemonProcess> {
  const configMap = await api.cluster.request<{ data?: { Corefile?: string } }>({
    method: 'GET',
    path: '/api/v1/namespaces/kube-system/configmaps/coredns',
  })
  const corefile = join(stateDirectory, 'Corefile')
  await writeFile(corefile, highPortCorefile(configMap.data?.Corefile ?? '', port))
  const kubeconfig = join(stateDirectory, 'kubeconfig-dns')
  await writeFile(kubeconfig, await readFile(api.kubeconfigPath, 'utf8'), { mode: 0o600 })
  return startDaemon({
    name: 'coredns-ts',
    scriptPath: bundlePath('coredns-ts'),
    args: ['-conf', corefile],
    // The Corefile refers to this variable, in `kubeconfig {$KUBECONFIG}`.
    env: { KUBECONFIG: kubeconfig },
    readyUrl: `http://127.0.0.1:${port + 2}/ready`,
    logPath: join(stateDirectory, 'coredns-ts.log'),
  })
}
