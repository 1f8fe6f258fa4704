// A real kube-apiserver says which documents are valid, by a dry run with strict field validation.

import { startRealApiServer } from '../harness/api-server.ts'
import { createNetns } from '../harness/netns.ts'
import type { Document } from './documents.ts'
import { namespaceOf, textAt, valuesAt } from './fields.ts'

/** `custom` is a custom resource, whose definition the server lacks. */
export type Validity = 'valid' | 'rejected' | 'custom'

export interface Validator {
  check(document: Document): Promise<Validity>
  close(): Promise<void>
}

export async function startValidator(): Promise<Validator> {
  const netns = await createNetns('releases')
  const flags = ['--disable-admission-plugins', 'NamespaceLifecycle,PodSecurity,Priority', '--allow-privileged']
  const api = await startRealApiServer(netns, flags)
  const groups = valuesAt((await api.request('GET', '/apis')).body, 'groups.name')
  const discovered = new Map<string, unknown>()

  async function check({ object, text }: Document): Promise<Validity> {
    const apiVersion = textAt(object, 'apiVersion')
    const [group = ''] = apiVersion.split('/')
    if (group.includes('.') && !groups.includes(group)) return 'custom'
    const base = encodeURI(apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`)
    if (!discovered.has(base)) discovered.set(base, (await api.request('GET', base)).body)
    const resource = valuesAt(discovered.get(base), 'resources').find((one) => textAt(one, 'kind') === object['kind'])
    if (resource === undefined) return 'rejected'
    const scope =
      textAt(resource, 'namespaced') === 'true' ? `/namespaces/${encodeURIComponent(namespaceOf(object))}` : ''
    const path = `${base}${scope}/${textAt(resource, 'name')}?dryRun=All&fieldValidation=Strict`
    const { status } = await api.request('POST', path, { body: text, contentType: 'application/yaml' })
    // 409 is for what every cluster has, such as the Namespace `default`.
    return status === 201 || status === 409 ? 'valid' : 'rejected'
  }

  async function close(): Promise<void> {
    await api.close()
    await netns.close()
  }

  return { check, close }
}
