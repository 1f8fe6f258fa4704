// Starts the daemons of the demo cluster that `kubewire up` runs: coredns-ts, kube-proxy-ts and ingress-ts, which
// replace CoreDNS, kube-proxy and ingress-nginx. kube-proxy-ts runs in the network namespace `node`, and the other two
// share the network namespace `addons`. This module also keeps the Corefile on disk current, as a kubelet would.

import { existsSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { writeAtomic } from '@kubewire/daemon-kit'
import { type Cluster, createInformer } from '@kubewire/informer'
import { ConfigMaps } from '@kubewire/informer/resources'
import { type DaemonOptions, type DaemonProcess, startDaemon } from './daemon-process.ts'
import { DemoError } from './netns.ts'
import { type DemoLayout, demoNetwork } from './plan.ts'

/** The running daemons. */
export interface DemoDaemons {
  readonly processes: readonly DaemonProcess[]
  close(): Promise<void>
}

/** Starts the daemons in parallel, and waits until each is ready. If one fails, the others are stopped. */
export async function startDaemons(
  layout: DemoLayout,
  cluster: Cluster,
  kubeconfig: string,
  hasIngress: boolean,
  signal: AbortSignal,
): Promise<DemoDaemons> {
  const corefile = await syncCorefileToDisk(cluster, join(layout.stateDirectory, 'Corefile'))
  const startResults = await Promise.allSettled(
    [dnsDaemonOptions, proxyDaemonOptions, ...(hasIngress ? [ingressDaemonOptions] : [])].map((daemon) =>
      startDaemon({ ...daemon(layout, kubeconfig), signal }),
    ),
  )
  const processes = startResults.filter((result) => result.status === 'fulfilled').map((result) => result.value)
  const close = async (): Promise<void> => {
    await Promise.all(processes.map((daemon) => daemon.close()))
    await corefile.close()
  }
  const failure = startResults.find((result) => result.status === 'rejected')
  if (failure === undefined) return { processes, close }
  await close()
  throw failure.reason
}

function dnsDaemonOptions(layout: DemoLayout, kubeconfig: string): DaemonOptions {
  return {
    name: 'coredns-ts',
    scriptPath: bundlePath('coredns-ts'),
    networkNamespace: layout.networkNamespaces.addons,
    args: ['-conf', join(layout.stateDirectory, 'Corefile')],
    env: { KUBECONFIG: kubeconfig },
    readyUrl: `http://${demoNetwork.dnsPodIp}:8181/ready`,
    logPath: join(layout.stateDirectory, 'coredns-ts.log'),
  }
}

/** Returns the path of the log of kube-proxy-ts. */
export const proxyLogPath = ({ stateDirectory }: DemoLayout): string => join(stateDirectory, 'kube-proxy-ts.log')

function proxyDaemonOptions(layout: DemoLayout, kubeconfig: string): DaemonOptions {
  return {
    name: 'kube-proxy-ts',
    scriptPath: bundlePath('kube-proxy-ts'),
    networkNamespace: layout.networkNamespaces.node,
    args: [
      `--kubeconfig=${kubeconfig}`,
      `--hostname-override=${demoNetwork.nodeName}`,
      '--proxy-mode=iptables',
      `--cluster-cidr=${demoNetwork.podNetworks.join(',')}`,
      // Sync quickly, so that changes show within a second.
      '--iptables-min-sync-period=100ms',
      // Zero leaves the host's conntrack settings unchanged.
      '--conntrack-max-per-core=0',
      '--conntrack-tcp-timeout-established=0s',
      '--conntrack-tcp-timeout-close-wait=0s',
    ],
    readyUrl: 'http://127.0.0.1:10256/healthz',
    logPath: proxyLogPath(layout),
  }
}

function ingressDaemonOptions(layout: DemoLayout, kubeconfig: string): DaemonOptions {
  return {
    name: 'ingress-ts',
    scriptPath: bundlePath('ingress-ts'),
    networkNamespace: layout.networkNamespaces.addons,
    args: [
      `--kubeconfig=${kubeconfig}`,
      '--configmap=ingress-nginx/ingress-nginx-controller',
      '--publish-service=ingress-nginx/ingress-nginx-controller',
      '--ingress-class=nginx',
      '--enable-gateway-api',
      // ingress-ts checks at startup that this port is free. The default, 8181, is taken by the DNS server's `ready`
      // plugin in the same network namespace.
      '--default-server-port=18181',
      // Sync quickly, so that changes show within a second. By default, ingress-nginx waits three seconds between
      // syncs.
      '--sync-rate-limit=5',
      // The demo does not need to drain connections when it stops.
      '--post-shutdown-grace-period=0',
      `--run-directory=${join(layout.stateDirectory, 'ingress-ts')}`,
    ],
    env: { POD_NAME: 'ingress-nginx-controller-0', POD_NAMESPACE: 'ingress-nginx' },
    readyUrl: 'http://127.0.0.1:10254/healthz',
    logPath: join(layout.stateDirectory, 'ingress-ts.log'),
  }
}

/**
 * Returns the path of a daemon's bundle: `apps/NAME/dist/main.js` in a clone, or `daemons/NAME/main.js` in the
 * installed package.
 */
export function bundlePath(name: string): string {
  const cliDirectory = dirname(realpathSync(process.argv[1] ?? ''))
  const inClone = join(cliDirectory, '..', '..', name, 'dist', 'main.js')
  const installed = join(cliDirectory, '..', 'daemons', name, 'main.js')
  const path = [inClone, installed].find((candidate) => existsSync(candidate))
  if (path === undefined) throw new DemoError(`expected the daemon at ${inClone}; build it with: node tools/bundle.mjs`)
  return path
}

/**
 * Writes the Corefile of ConfigMap kube-system/coredns to `path`, and rewrites it on changes. Only a failure of the
 * first write is thrown. After a later failure, the previous file stays in place.
 */
async function syncCorefileToDisk(cluster: Cluster, path: string): Promise<{ close(): Promise<void> }> {
  const configMaps = createInformer(cluster.source(ConfigMaps, { namespace: 'kube-system' })).start()
  await configMaps.synced()
  const write = async (): Promise<void> => {
    const text = configMaps.store.get('coredns', 'kube-system')?.data?.['Corefile']
    if (text === undefined) throw new DemoError('expected ConfigMap kube-system/coredns with a key Corefile')
    await writeAtomic(path, text)
  }
  await write()
  const subscription = configMaps.changes$.subscribe(() => void write().catch(() => {}))
  return {
    close: async () => {
      subscription.unsubscribe()
      await configMaps.close()
    },
  }
}
