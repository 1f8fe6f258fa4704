// Exports the schemas of the Kubernetes API types, and a reimplementation of kube-apiserver's defaulting and
// validation. These exports are internal and may change in any release.

export { type ApiObject, deleteUndefinedKeys, printApiTimestamp, storageKey, storageKeyOf } from './api-object.ts'
export { checkMetadata, checkObject, type ObjectFault, validateByKind } from './check-object.ts'
export { type CheckedShape, checkShape, checkStoredShape, type Misfit, type UnknownField } from './check-shape.ts'
export { buildEndpointTopology } from './endpoint-topology.ts'
export {
  duplicateValue,
  type FieldError,
  forbiddenField,
  invalidValue,
  requiredField,
  shortenMessage,
  unsupportedValue,
} from './field-error.ts'
export {
  copyJson,
  freezeJson,
  isObject,
  type Json,
  type JsonObject,
  numberAt,
  objectAt,
  objectsAt,
  setKey,
  textAt,
  textsAt,
} from './json.ts'
export { schemaOf } from './message.ts'
export type { FieldSchema, FieldType, MessageSchema } from './schema.ts'
export { serviceWarnings, setServiceDefaults } from './service-defaults.ts'
export { validateConfigMap, validateSecret } from './validate-data.ts'
export { ingressClassAnnotation, validateIngress, validateIngressClass } from './validate-ingress.ts'
export {
  dnsLabelProblem,
  pathSegmentProblem,
  qualifiedNameProblem,
  subdomainProblem,
  validateMeta,
  validateMetaUpdate,
} from './validate-meta.ts'
export { validateNetworkPolicy } from './validate-policy.ts'
export { validateService, validateServiceStatus } from './validate-service.ts'
export { setEndpointSliceDefaults, specialAddressProblem, validateEndpointSlice } from './validate-slice.ts'
