// The demo's API server: in this process, on loopback, filled from the user's manifests and kept in step with them.

import { chown, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connectCluster } from '@kubewire/daemon-kit'
import type { Cluster } from '@kubewire/informer'
import type { KubeObject } from '@kubewire/kube-model'
import { createMiniApiServer, makeCertificate } from '@kubewire/mini-apiserver'
import { addBaseObjects } from './base-objects.ts'
import { type DemoInput, followInput } from './follow-input.ts'
import { installGatewayApi } from './gateway-api.ts'
import { demoNetwork } from './plan.ts'
import { missingSecrets, type TlsSecret } from './tls-secrets.ts'

/** The running API server. */
export interface DemoApi {
  readonly cluster: Cluster
  readonly port: number
  readonly certificate: { readonly cert: string; readonly key: string }
  /** Path of a kubeconfig for this machine. */
  readonly kubeconfig: string
  /** The text of a kubeconfig that reaches the server at another URL. */
  kubeconfigFor(url: string): string
  /** The Secrets made for `tls` sections of Ingresses, self-signed. */
  readonly secrets: readonly TlsSecret[]
  close(): Promise<void>
}

/** Starts it; resolves when every object of the input is there. `stateFolder` gets the kubeconfig and demo.crt. */
export async function startApi(stateFolder: string, input: DemoInput, say: (text: string) => void): Promise<DemoApi> {
  const certificate = await makeCertificate([
    'localhost',
    'kubernetes',
    'kubernetes.default.svc',
    '127.0.0.1',
    demoNetwork.apiAddress,
    '10.96.0.1',
  ])
  const server = await createMiniApiServer({ certificate, serviceCidrs: demoNetwork.serviceNetworks })
  server.apply(apiServerSlice(demoNetwork.apiAddress))
  installGatewayApi(server)
  let followed: { close(): void } | undefined
  try {
    followed = followInput(server, input, say)
    addBaseObjects(server)
  } catch (error) {
    followed?.close()
    await server.close()
    throw error
  }
  const secrets = await missingSecrets(server)
  server.apply(...secrets.map(({ secret }) => secret))
  const kubeconfig = join(stateFolder, 'kubeconfig')
  await writeFile(kubeconfig, server.kubeconfig(), { mode: 0o600 })
  // Whoever called sudo runs kubectl without it.
  if (process.getuid?.() === 0) await chown(kubeconfig, Number(process.env['SUDO_UID'] ?? 0), -1)
  await writeFile(join(stateFolder, 'demo.crt'), secrets.map((one) => one.certificate).join(''))
  const cluster = await connectCluster({ kubeconfig })
  return {
    cluster,
    port: server.port,
    certificate,
    kubeconfig,
    kubeconfigFor: (url) => server.kubeconfig().replace(server.url, url),
    secrets,
    close: async () => {
      followed.close()
      await cluster.close()
      await server.close()
    },
  }
}

function apiServerSlice(address: string): KubeObject {
  const slice = {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name: 'kubernetes', namespace: 'default', labels: { 'kubernetes.io/service-name': 'kubernetes' } },
    addressType: 'IPv4',
    ports: [{ name: 'https', port: demoNetwork.apiPort, protocol: 'TCP' }],
    endpoints: [{ addresses: [address], conditions: { ready: true } }],
  }
  return slice
}
