// Looks up the schema of a Kubernetes API type (a "message", as in protobuf), for the manifest checks and for
// mini-apiserver, this project's API server. Each imported table maps the type names of one API group to strings that
// list their fields. A type's string is parsed on first use.

import { createSchemaLookup } from './parse-table.ts'
import type { SchemaLookup } from './schema.ts'
import { admissionregistrationTypes } from './tables/admissionregistration.ts'
import { apiextensionsTypes } from './tables/apiextensions.ts'
import { appsTypes } from './tables/apps.ts'
import { authenticationTypes } from './tables/authentication.ts'
import { authorizationTypes } from './tables/authorization.ts'
import { autoscalingTypes } from './tables/autoscaling.ts'
import { autoscalingV2Types } from './tables/autoscaling-v2.ts'
import { batchTypes } from './tables/batch.ts'
import { coordinationTypes } from './tables/coordination.ts'
import { coreTypes } from './tables/core.ts'
import { coreNetworkTypes } from './tables/core-network.ts'
import { discoveryTypes } from './tables/discovery.ts'
import { eventsTypes } from './tables/events.ts'
import { metaRequestTypes, metaTypes } from './tables/meta.ts'
import { networkingTypes, networkPolicyTypes } from './tables/networking.ts'
import { policyTypes } from './tables/policy.ts'
import { rbacTypes } from './tables/rbac.ts'
import { schedulingTypes } from './tables/scheduling.ts'
import { storageTypes } from './tables/storage.ts'

/** The tables by a short name for their API group, which is the prefix in a type name such as `core.Service`. */
const fieldTablesByGroup: { readonly [group: string]: { readonly [type: string]: string } } = {
  admission: admissionregistrationTypes,
  apiext: apiextensionsTypes,
  apps: appsTypes,
  authentication: authenticationTypes,
  authorization: authorizationTypes,
  autoscaling: autoscalingTypes,
  autoscaling2: autoscalingV2Types,
  batch: batchTypes,
  coordination: coordinationTypes,
  core: { ...coreTypes, ...coreNetworkTypes },
  discovery: discoveryTypes,
  events: eventsTypes,
  meta: { ...metaTypes, ...metaRequestTypes },
  networking: { ...networkingTypes, ...networkPolicyTypes },
  policy: policyTypes,
  rbac: rbacTypes,
  scheduling: schedulingTypes,
  storage: storageTypes,
}

/** Returns the schema of a type such as `core.Service`. Throws if no table has it. */
export const schemaOf: SchemaLookup = createSchemaLookup(fieldTablesByGroup)

/** Returns the names of all types in the tables, for tests and the OpenAPI document. */
export function allSchemaNames(): string[] {
  return Object.entries(fieldTablesByGroup).flatMap(([group, types]) =>
    Object.keys(types).map((type) => `${group}.${type}`),
  )
}
