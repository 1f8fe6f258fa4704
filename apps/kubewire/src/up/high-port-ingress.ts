// Runs ingress-ts with a real nginx on unprivileged ports, for the demo without root.

import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type DaemonProcess, startDaemon } from './daemon-process.ts'
import { bundlePath } from './daemons.ts'
import { endpointPortCount, type HighPorts } from './high-port.ts'

/**
 * Starts ingress-ts and waits until it is ready.
 *
 * @param kubeconfigText - a kubeconfig for the relay (slice-relay.ts) that rewrites endpoints to loopback addresses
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
    path: bundlePath('ingress-ts'),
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
      `--default-server-port=${ports.ingressDefault}`,
      `--status-port=${ports.ingressStatus}`,
      `--allow-local-ports=${Array.from({ length: endpointPortCount }, (_, i) => ports.endpoints + i).join()}`,
      `--run-directory=${join(stateDirectory, 'ingress-ts')}`,
      // Only root can run the nginx workers as another user.
      ...(process.getuid?.() === 0 ? [] : ['--nginx-user=']),
    ],
    env: { POD_NAME: 'ingress-nginx-controller-0', POD_NAMESPACE: 'ingress-nginx' },
    readyUrl: `http://127.0.0.1:${ports.ingressHealth}/healthz`,
    logPath: join(stateDirectory, 'ingress-ts.log'),
  })
}
