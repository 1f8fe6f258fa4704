// Finds out whether several directories serve one URL, as copies of an application for two regions do.

import { dirname } from 'node:path'
import type { Input } from '@kubewire/analysis'
import { isCanary, printObjectRef, valuesAt } from '@kubewire/analysis/internal'
import type { KubeObject } from '@kubewire/kube-model'

/** Reports whether Ingresses or routes in two directories send the same host and path to a backend. */
export function hasUrlOfSeveralDirectories({ objects, positions }: Input): boolean {
  const claims = objects.flatMap((object) => {
    const directory = dirname(positions?.get(printObjectRef(object))?.file ?? '')
    return claimsOf(object).map((claim) => ({ key: JSON.stringify(claim), directory }))
  })
  return [...Map.groupBy(claims, ({ key }) => key).values()].some(
    (same) => new Set(same.map(({ directory }) => directory)).size > 1,
  )
}

/** Returns each host with a path and any other conditions. A canary or a redirect is meant to share its URL. */
function claimsOf(object: KubeObject): readonly unknown[] {
  const rules = valuesAt(object, 'spec.rules')
  if (object.kind === 'Ingress') {
    if (isCanary(object)) return []
    return rules.flatMap((rule) =>
      valuesAt(rule, 'http.paths').map((path) => [valuesOr(rule, 'host', '')[0], valuesOr(path, 'path', '/')[0]]),
    )
  }
  if (!/^(?:HTTP|GRPC|TLS)Route$/.test(object.kind ?? '')) return []
  const matches = rules
    .filter((rule) => valuesAt(rule, 'backendRefs').length > 0)
    .flatMap((rule) => valuesOr(rule, 'matches', {}))
  // Without hostnames, the listener decides the host.
  return valuesOr(object, 'spec.hostnames', valuesAt(object, 'spec.parentRefs')).flatMap((host) =>
    matches.map((match) => [
      host,
      valuesOr(match, 'path.value', '/')[0],
      ...['method', 'headers', 'queryParams'].flatMap((key) => valuesAt(match, key)),
    ]),
  )
}

function valuesOr(root: unknown, path: string, fallback: unknown): readonly unknown[] {
  const values = valuesAt(root, path)
  return values.length > 0 ? values : [fallback]
}
