// Runs ingress-ts, the replacement for ingress-nginx, with a real nginx on unprivileged ports. The demo cluster of
// `kubewire up` uses this when it runs without root, where its mock Pods listen on loopback addresses.

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type DaemonProcess, startDaemon } from './daemon-process.ts'
import { bundlePath } from './daemons.ts'
import { type HighPorts, podPortCount } from './high-port.ts'

/**
 * Starts ingress-ts and waits until it is ready.
 *
 * @param kubeconfigText - a kubeconfig for a proxy of the API server, which replaces the Pod addresses in
 *   EndpointSlices with those loopback addresses
 */
export async function startHighPortIngress(
  stateDirectory: string,
  kubeconfigText: string,
  ports: HighPorts,
): Promise<DaemonProcess> {
  const kubeconfig = join(stateDirectory, 'kubeconfig-ingress')
  await writeFile(kubeconfig, kubeconfigText, { mode: 0o600 })
  return startDaemon({
    name: 'ingress-ts',
    scriptPath: bundlePath('ingress-ts'),
    args: [
      `--kubeconfig=${kubeconfig}`,
      '--configmap=ingress-nginx/ingress-nginx-controller',
      '--update-status=false',
      '--enable-gateway-api',
      '--disable-leader-election',
      '--post-shutdown-grace-period=0',
      `--http-port=${ports.http}`,
      `--https-port=${ports.https}`,
      `--healthz-port=${ports.ingressHealth}`,
      `--default-server-port=${ports.ingressDefaultServer}`,
      `--status-port=${ports.ingressStatus}`,
      // ingress-ts refuses loopback endpoints by default, so allow the range of ports that the mock Pods use.
      `--allow-local-ports=${Array.from({ length: podPortCount }, (_, i) => ports.firstPodPort + i).join()}`,
      `--run-directory=${join(stateDirectory, 'ingress-ts')}`,
      // Only root can run the nginx workers as another user. The empty value keeps the current user.
      ...(process.getuid?.() === 0 ? [] : ['--nginx-user=']),
    ],
    env: { POD_NAME: 'ingress-nginx-controller-0', POD_NAMESPACE: 'ingress-nginx' },
    readyUrl: `http://127.0.0.1:${ports.ingressHealth}/healthz`,
    logPath: join(stateDirectory, 'ingress-ts.log'),
  })
}
