// Finds the protocols, as URL schemes, with which the locations of a model reach their backends.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { type BackendProtocol, backendProtocolFamily } from '../../read/annotations/backend-protocol.ts'
import { errorHandling } from '../../read/annotations/default-backend.ts'
import { hasLua } from '../../read/flags/form.ts'
import { featureOf } from '../../read/model/annotation.ts'
import { type Backend, defaultBackendName } from '../../read/model/backend.ts'
import type { Location } from '../../read/model/location.ts'
import type { Model } from '../../read/model/model.ts'
import type { Server } from '../../read/model/server.ts'
import type { Backends } from './static-balancing.ts'

export interface SchemeUse {
  /** Whether a gRPC location inherits its request headers from the `http` block. */
  readonly inheritsGrpcHeaders: boolean
  /** The backends that are reached with more than one scheme. Empty with Lua, where backends have no `upstream`. */
  readonly mixedBackends: ReadonlySet<string>
}

const schemesByProtocol: Readonly<Record<BackendProtocol, readonly string[]>> = {
  HTTP: ['http'],
  HTTPS: ['https'],
  AUTO_HTTP: ['http', 'https'],
  GRPC: ['grpc'],
  GRPCS: ['grpcs'],
  FCGI: ['fastcgi'],
}

export function backendSchemesOf({ route, features }: Location): readonly string[] {
  const isDefault = route.backend === defaultBackendName
  return schemesByProtocol[isDefault ? 'HTTP' : featureOf(features, backendProtocolFamily).protocol]
}

export function backendWithCanaries(name: string, backends: Backends): readonly Backend[] {
  return [name, ...(backends.get(name)?.alternatives ?? [])].flatMap((one) => backends.get(one) ?? [])
}

export function findSchemeUse({ servers, options }: Model, backends: Backends, hoistsDefaults: boolean): SchemeUse {
  const mayMix = !hasLua(options) && servers.some((server) => otherSchemesIn(server).length > 0)
  const hasGrpc = (server: Server): boolean => otherSchemesIn(server).some((scheme) => scheme.startsWith('grpc'))
  return {
    inheritsGrpcHeaders: hoistsDefaults && servers.some(hasGrpc),
    mixedBackends: mayMix ? findMixedBackends(servers, backends) : new Set(),
  }
}

export function isSameSchemeUse(a: SchemeUse, b: SchemeUse): boolean {
  return a.inheritsGrpcHeaders === b.inheritsGrpcHeaders && [...a.mixedBackends].join() === [...b.mixedBackends].join()
}

/** Returns the schemes of a server other than `http`. */
const otherSchemesIn = memoizeByIdentity(({ locations }: Server) =>
  locations.flatMap(backendSchemesOf).filter((scheme) => scheme !== 'http'),
)

function findMixedBackends(servers: readonly Server[], backends: Backends): ReadonlySet<string> {
  const lastSchemes = new Map<string, string>()
  const mixed = new Set<string>()
  const record = (backend: string, scheme: string): void => {
    if ((lastSchemes.get(backend) ?? scheme) !== scheme) mixed.add(backend)
    lastSchemes.set(backend, scheme)
  }
  for (const location of servers.flatMap(({ locations }) => locations)) {
    for (const { name } of backendWithCanaries(location.route.backend, backends))
      for (const scheme of backendSchemesOf(location)) record(name, scheme)
    const errorPages = featureOf(location.features, errorHandling)
    if (errorPages.backend !== undefined && errorPages.codes !== undefined) record(errorPages.backend, 'http')
  }
  return mixed
}
