// The subcommand `ingress-ts webhook-certificate`, which the Helm chart runs in Jobs. It creates the admission
// webhook's TLS Secret if that is missing. With `--webhook`, it also sets `caBundle` in the named
// ValidatingWebhookConfiguration. The chart cannot generate the certificate itself, because it would change with every
// `helm template`.

import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { connectCluster } from '@kubewire/daemon-kit'
import { type Cluster, isConflict, WatchError } from '@kubewire/informer'
import { createSelfSigned } from './self-signed.ts'
import { caBundleFor } from './trust.ts'

const usage = 'usage: ingress-ts webhook-certificate --namespace NAME --secret NAME --service NAME [--webhook NAME]'

const hourMs = 3_600_000
/** The certificate is never renewed, so it is valid for 100 years, as in ingress-nginx. */
const lifetimeMs = 100 * 365 * 24 * hourMs
/** How long to wait for the ValidatingWebhookConfiguration, which `kubectl apply` creates after the Job. */
const webhookWaitSeconds = 60

interface Secret {
  readonly data?: { readonly [key: string]: string }
}

interface WebhookConfiguration {
  readonly webhooks?: readonly { readonly name: string }[]
}

/** Runs the subcommand and returns its exit status. */
export async function runWebhookCertificate(argv: readonly string[]): Promise<number> {
  let cluster: Cluster | undefined
  try {
    const stringOption = { type: 'string' } as const
    const options = { namespace: stringOption, secret: stringOption, service: stringOption, webhook: stringOption }
    const { namespace, secret, service, webhook } = parseArgs({ args: [...argv], options }).values
    if (!namespace || !secret || !service) throw new Error(usage)
    cluster = await connectCluster()
    const caBundle = await ensureSecret(cluster, namespace, secret, `${service}.${namespace}.svc`)
    process.stdout.write(`Secret ${namespace}/${secret} has a certificate for Service ${service}\n`)
    if (webhook === undefined) return 0
    await patchCaBundle(cluster, webhook, caBundle)
    process.stdout.write(`ValidatingWebhookConfiguration ${webhook} trusts it\n`)
    return 0
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : error}\n`)
    return 1
  } finally {
    await cluster?.close()
  }
}

/**
 * Creates the Secret if it is missing, and returns the base64 `caBundle` for it. An existing Secret is never replaced,
 * because running Pods serve its certificate.
 */
async function ensureSecret(cluster: Cluster, namespace: string, name: string, host: string): Promise<string> {
  const secretsPath = `/api/v1/namespaces/${namespace}/secrets`
  const { cert, key } = await createSelfSigned({
    subject: [{ name: 'commonName', value: 'ingress-ts admission webhook' }],
    host,
    // The API server's clock may be behind.
    notBeforeMs: Date.now() - hourMs,
    notAfterMs: Date.now() + lifetimeMs,
  })
  const data = { 'tls.crt': btoa(cert), 'tls.key': btoa(key) }
  const body = { apiVersion: 'v1', kind: 'Secret', metadata: { name }, type: 'kubernetes.io/tls', data }
  // If the Secret already exists, the POST fails with a conflict, and the new certificate is discarded.
  const stored = await cluster.request<Secret>({ method: 'POST', path: secretsPath, body }).catch((error: unknown) => {
    if (!isConflict(error)) throw error
    return cluster.request<Secret>({ method: 'GET', path: `${secretsPath}/${name}` })
  })
  const caBundle = caBundleFor(stored.data, host, Date.now())
  if (caBundle === undefined)
    throw new Error(`Secret ${namespace}/${name} has no valid certificate for ${host}; delete it to get a new one`)
  return caBundle
}

/** Sets `caBundle` on every webhook of the named ValidatingWebhookConfiguration. */
async function patchCaBundle(cluster: Cluster, name: string, caBundle: string): Promise<void> {
  const path = `/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/${name}`
  const { webhooks = [] } = await readWhenCreated(cluster, path)
  const body = { webhooks: webhooks.map((webhook) => ({ name: webhook.name, clientConfig: { caBundle } })) }
  await cluster.request({ method: 'PATCH', path, body, contentType: 'application/strategic-merge-patch+json' })
}

/** Reads the ValidatingWebhookConfiguration, and retries once a second for a limited time while it does not exist. */
async function readWhenCreated(cluster: Cluster, path: string): Promise<WebhookConfiguration> {
  for (let seconds = 0; ; seconds++) {
    try {
      return await cluster.request<WebhookConfiguration>({ method: 'GET', path })
    } catch (error) {
      // `cluster.request` reports a 404 as a `WatchError` with this code.
      const isMissing = error instanceof WatchError && error.code === 'INF_NOT_FOUND'
      if (!isMissing || seconds >= webhookWaitSeconds) throw error
      await sleep(1000)
    }
  }
}
