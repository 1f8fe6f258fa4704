// Starts a minimal Kubernetes API server for the demo cluster of `kubewire up`. It runs in this process on loopback.
// The user's manifests are applied to it, and applied again whenever their files change.

import { chown, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connectCluster } from '@kubewire/daemon-kit'
import type { Cluster } from '@kubewire/informer'
import type { KubeObject } from '@kubewire/kube-model'
import { createMiniApiServer, makeCertificate } from '@kubewire/mini-apiserver'
import { addBaseObjects } from './base-objects.ts'
import { applyAndWatchInput } from './follow-input.ts'
import { installGatewayApi } from './gateway-api.ts'
import { demoNetwork } from './plan.ts'
import type { DemoInput } from './read-demo-input.ts'
import { type GeneratedTlsSecret, generateMissingTlsSecrets } from './tls-secrets.ts'

/** The running API server. */
export interface DemoApiServer {
  /** A client that is connected to the server. */
  readonly cluster: Cluster
  readonly port: number
  /** The server's own TLS certificate and private key. */
  readonly certificate: { readonly cert: string; readonly key: string }
  /** The path of a kubeconfig for use on the host. */
  readonly kubeconfigPath: string
  /** Returns the text of a kubeconfig that reaches the server at another URL. */
  kubeconfigTextFor(url: string): string
  /** The self-signed Secrets that were generated for the `tls` sections of Ingresses. */
  readonly generatedSecrets: readonly GeneratedTlsSecret[]
  close(): Promise<void>
}

/**
 * Starts the server, and resolves when the input's objects have been applied. It writes `kubeconfig` and `demo.crt`
 * to `stateDirectory`. `demo.crt` has the certificates of the generated Ingress Secrets, not that of the API server.
 */
export async function startDemoApiServer(
  stateDirectory: string,
  input: DemoInput,
  report: (text: string) => void,
): Promise<DemoApiServer> {
  const certificate = await makeCertificate([
    'localhost',
    'kubernetes',
    'kubernetes.default.svc',
    '127.0.0.1',
    demoNetwork.apiAddress,
    // The cluster IP of the `kubernetes` Service.
    '10.96.0.1',
  ])
  const server = await createMiniApiServer({ certificate, serviceCidrs: demoNetwork.serviceNetworks })
  server.apply(apiServerSlice(demoNetwork.apiAddress))
  installGatewayApi(server)
  let inputWatcher: { close(): void } | undefined
  try {
    inputWatcher = applyAndWatchInput(server, input, report)
    // Add the objects that the demo needs, such as the DNS Service. This comes second, because it creates only those
    // that the user's manifests lack.
    addBaseObjects(server)
  } catch (error) {
    inputWatcher?.close()
    await server.close()
    throw error
  }
  const generatedSecrets = await generateMissingTlsSecrets(server)
  server.apply(...generatedSecrets.map(({ secret }) => secret))
  const kubeconfigPath = join(stateDirectory, 'kubeconfig')
  await writeFile(kubeconfigPath, server.kubeconfig(), { mode: 0o600 })
  // Give the file to the user who ran sudo, so that they can run kubectl without sudo. -1 keeps the group.
  if (process.getuid?.() === 0) await chown(kubeconfigPath, Number(process.env['SUDO_UID'] ?? 0), -1)
  await writeFile(join(stateDirectory, 'demo.crt'), generatedSecrets.map((secret) => secret.certificate).join(''))
  const cluster = await connectCluster({ kubeconfig: kubeconfigPath })
  return {
    cluster,
    port: server.port,
    certificate,
    kubeconfigPath,
    kubeconfigTextFor: (url) => server.kubeconfig().replace(server.url, url),
    generatedSecrets,
    close: async () => {
      inputWatcher.close()
      await cluster.close()
      await server.close()
    },
  }
}

/** Returns the EndpointSlice of the `kubernetes` Service, through which Pods reach the API server. */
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
