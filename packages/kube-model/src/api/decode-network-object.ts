// Decodes the six kinds that the DNS, proxy and ingress controllers read, in the form that an API server would store.
// It imports only the schemas of those kinds, so that the controllers' bundles omit the other API types.

import { type DecodedFields, type DecodeOptions, decodeFields } from './decode-fields.ts'
import type { JsonObject } from './json.ts'
import { createSchemaLookup } from './parse-table.ts'
import { coreNetworkTypes } from './tables/core-network.ts'
import { discoveryTypes } from './tables/discovery.ts'
import { metaTypes } from './tables/meta.ts'
import { networkingTypes } from './tables/networking.ts'

/** The API type name of each kind that the DNS, proxy and ingress controllers decode. */
export const networkTypeNameByKind: ReadonlyMap<string, string> = new Map([
  ['ConfigMap', 'core.ConfigMap'],
  ['Secret', 'core.Secret'],
  ['Service', 'core.Service'],
  ['EndpointSlice', 'discovery.EndpointSlice'],
  ['Ingress', 'networking.Ingress'],
  ['IngressClass', 'networking.IngressClass'],
])

const networkDecodeOptions: DecodeOptions = {
  schemaOf: createSchemaLookup({
    core: coreNetworkTypes,
    discovery: discoveryTypes,
    meta: metaTypes,
    networking: networkingTypes,
  }),
  toStoredForm: true,
}

/**
 * Returns a normalized copy of an object, with its type errors and unknown fields. Returns `undefined` for a kind that
 * is not in `networkTypeNameByKind`.
 *
 * @param kind - the kind to decode it as, for a caller that has corrected a missing or misspelt `kind`
 */
export function decodeNetworkObject(value: JsonObject, kind: unknown = value['kind']): DecodedFields | undefined {
  const typeName = networkTypeNameByKind.get(String(kind))
  return typeName === undefined ? undefined : decodeFields(value, typeName, networkDecodeOptions)
}
