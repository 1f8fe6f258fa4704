// Asks a real API server what it would store.

import type { RealApiServer } from '../harness/api-server.ts'
import type { Loose } from './damage.ts'

/**
 * The stored object, with its status, timestamps and allocated addresses as given; `undefined` if it is rejected.
 *
 * @param type - the `apiVersion` and `kind` that were meant
 */
export async function storedForm(server: RealApiServer, given: Loose, type: Loose = given): Promise<Loose> {
  const { apiVersion, kind } = type
  const namespace = encodeURIComponent(given.metadata?.namespace || 'default')
  const plural = `${kind.toLowerCase().replace(/s$/, 'se')}s`
  const path = `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/${namespace}/${plural}`
  const { status, body }: Loose = await server.request('POST', `${path}?dryRun=All&fieldValidation=Strict`, {
    body: given,
  })
  if (status === 400 || status === 422) return undefined
  if (status !== 201) throw new Error(`no verdict on ${JSON.stringify(given)}: ${JSON.stringify(body)}`)
  body.status = given.status
  body.metadata.creationTimestamp = given.metadata.creationTimestamp
  if (kind === 'Service') {
    if (!given.spec.clusterIP) Object.assign(body.spec, { clusterIP: undefined, clusterIPs: undefined })
    body.spec.healthCheckNodePort = given.spec.healthCheckNodePort || undefined
    for (const [at, port] of (body.spec.ports ?? []).entries())
      port.nodePort = given.spec.ports[at].nodePort || undefined
  }
  return JSON.parse(JSON.stringify(body))
}
