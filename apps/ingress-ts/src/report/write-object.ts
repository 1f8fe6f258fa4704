// Sends a write of a ConfigMap, Service or EndpointSlice that nginx-gen has planned.

import { type Cluster, resourcePath } from '@kubewire/informer'
import { ConfigMaps, EndpointSlices, Services } from '@kubewire/informer/resources'
import type { InfrastructureWrite } from '@kubewire/nginx-gen/gateway'

/** Creates, replaces, server-side applies or deletes the object, according to `verb`. */
export function writeObject(
  cluster: Cluster,
  { verb, object }: InfrastructureWrite,
  fieldManager = 'ingress-ts',
): Promise<unknown> {
  const resource = [ConfigMaps, Services].find(({ kind }) => kind === object.kind) ?? EndpointSlices
  const { namespace = '', name = '' } = object.metadata ?? {}
  const path = resourcePath(resource, verb === 'create' ? { namespace } : { namespace, name })
  if (verb === 'delete') return cluster.request({ method: 'DELETE', path })
  if (verb === 'create') return cluster.request({ method: 'POST', path, body: object })
  if (verb === 'update') return cluster.request({ method: 'PUT', path, body: object })
  return cluster.request({
    method: 'PATCH',
    path,
    query: { fieldManager, force: 'true' },
    contentType: 'application/apply-patch+yaml',
    body: object,
  })
}
