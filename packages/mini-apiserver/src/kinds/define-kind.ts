// `ApiKind` describes a kind to the request handlers: its names and verbs, and how its objects are decoded, defaulted,
// validated and printed. Built-in kinds are created with `defineKind` and listed in `registry.ts`. Custom kinds are
// created from CRDs at run time in `custom/`.

import type { ApiObject, JsonObject } from '@kubewire/kube-model/internal/api'
import type { FieldError } from '../api-status.ts'
import { type DecodedObject, decodeAsGoType } from '../schema/decode-json.ts'
import type { User, UsersByToken } from '../users.ts'
import { ageColumn, nameColumn, type TableColumn } from './columns.ts'
import type { WriteContext } from './write-context.ts'

/** A kind that the server serves, in one API version. */
export interface ApiKind {
  readonly group: string
  readonly version: string
  readonly kind: string
  readonly listKind: string
  readonly plural: string
  readonly singular: string
  readonly shortNames: readonly string[]
  readonly categories: readonly string[]
  readonly isNamespaced: boolean
  readonly verbs: readonly string[]
  readonly subresources: readonly Subresource[]
  /** The name of the storage collection. Kinds can share one, as the core and events.k8s.io Events do. */
  readonly collectionName: string
  /**
   * The name of the kind's Go type, such as `core.Service`. The kube-model package has a table of fields for each such
   * name, which is used to decode objects. `undefined` for custom kinds.
   */
  readonly goTypeName: string | undefined
  /** Decodes raw JSON as this kind, and reports the unknown fields. */
  readonly decode: (raw: JsonObject) => DecodedObject
  /**
   * Converts from the stored form to this kind; `toStorage` is the reverse. For most kinds both return their argument.
   */
  readonly fromStorage: (object: ApiObject) => ApiObject
  readonly toStorage: (object: ApiObject) => ApiObject
  /** The fields that a field selector can use, besides `metadata.name` and `metadata.namespace`. */
  readonly selectableFields: { readonly [field: string]: (object: ApiObject) => string }
  /**
   * Selects which of kube-apiserver's two error messages an unsupported field selector gets:
   * - `own`: "field label not supported". For custom kinds, and built-in kinds with `selectableFields`.
   * - `names`: "… is not a known field selector". For built-in kinds that are selected only by name and namespace.
   */
  readonly selectorErrorStyle: 'own' | 'names'
  /** Whether a field selector can use `metadata.namespace`. */
  readonly isNamespaceSelectable: boolean
  readonly columns: readonly TableColumn[]
  /** Whether a PUT creates a missing object. */
  readonly isCreatedByPut: boolean
  /** Whether a PUT must include `metadata.resourceVersion`. */
  readonly requiresResourceVersion: boolean
  /** Whether a DELETE responds with the object instead of a `Status`. */
  readonly deleteReturnsObject: boolean
  /** Whether the server maintains `metadata.generation`, which counts changes outside `metadata` and `status`. */
  readonly hasGeneration: boolean
  /** The metadata field whose changes also increment the generation. */
  readonly generationAlsoTracks?: 'annotations' | 'labels'
  /**
   * The result of decoding `{}` as this kind, without `metadata`, such as an empty `spec` and `status`. It supplies the
   * body of a watch's BOOKMARK events and the initial status of a new object.
   */
  readonly emptyBody: JsonObject
  readonly isCustom: boolean
  /** Schema of a custom kind. */
  readonly schema?: JsonObject
  readonly strategy: KindStrategy
  /** The kind that validation errors name, if not this one. For an events.k8s.io Event, they name the core Event. */
  readonly kindInErrors?: { readonly group: string; readonly kind: string }
  /** Set for review kinds, such as TokenReview. It computes the response to a create, and nothing is stored. */
  readonly answerReview?: (object: ApiObject, user: User, state: ReviewContext) => ApiObject
}

/** The server state that a review can read. */
export interface ReviewContext {
  readonly usersByToken: UsersByToken
}

/** A subresource, such as `status` or `scale`. */
export interface Subresource {
  readonly name: string
  readonly verbs: readonly string[]
  /** The kind that discovery lists, if it differs from the parent's. */
  readonly responseKind?: { readonly group: string; readonly version: string; readonly kind: string }
  /** For the `scale` of a custom kind, the CRD's `specReplicasPath`, `statusReplicasPath` and `labelSelectorPath`. */
  readonly scalePaths?: JsonObject
}

/**
 * The kind-specific steps of a write. They receive a private copy of the object, which they may modify.
 *
 * - A create runs `setDefaults`, `prepareCreate`, `validate` and `allocate`, in that order.
 * - An update runs `prepareUpdate` in place of `prepareCreate`, and `setDefaults` both before and after it.
 * - A write to the status subresource uses `prepareStatus` and `validateStatus`.
 */
export interface KindStrategy {
  /** Clears the fields that clients cannot set and initializes a new object. */
  readonly prepareCreate?: (object: ApiObject, context: WriteContext) => void
  /** Adjusts an update, as by copying omitted fields from the old object or dropping those that no longer apply. */
  readonly prepareUpdate?: (object: ApiObject, old: ApiObject, context: WriteContext) => void
  /** Runs in place of `prepareUpdate`. `requestBody` is the whole object that the client sent. */
  readonly prepareStatus?: (object: ApiObject, old: ApiObject, context: WriteContext, requestBody: ApiObject) => void
  readonly setDefaults?: (object: ApiObject, context: WriteContext) => void
  /** Validates the defaulted object. `old` is set for an update. */
  readonly validate?: (object: ApiObject, context: WriteContext, old?: ApiObject) => readonly FieldError[]
  readonly validateStatus?: (object: ApiObject, context: WriteContext, old: ApiObject) => readonly FieldError[]
  /** Allocates cluster IPs and node ports. It runs last, and returns errors if the allocation fails. */
  readonly allocate?: (object: ApiObject, context: WriteContext, old?: ApiObject) => readonly FieldError[]
  /** Returns the `Warning` messages for a created or updated object. */
  readonly warningsFor?: (object: ApiObject) => readonly string[]
  /** Returns an error message for an invalid name. By default a name must be a DNS subdomain. */
  readonly validateName?: (name: string) => string | undefined
}

/** The argument of `defineKind`. Omitted fields get defaults. */
export interface KindDefinition extends Partial<Omit<ApiKind, 'goTypeName' | 'decode' | 'strategy'>> {
  readonly kind: string
  readonly plural: string
  /** Becomes `ApiKind.goTypeName`. */
  readonly goTypeName: string
  /** Whether the default `subresources` include `status`. */
  readonly hasStatusSubresource?: boolean
  readonly strategy?: KindStrategy
}

/** Every verb of an ordinary kind, as discovery lists them. */
export const allVerbs: readonly string[] = [
  'create',
  'delete',
  'deletecollection',
  'get',
  'list',
  'patch',
  'update',
  'watch',
]

/** The `status` subresource. */
export const statusSubresource: Subresource = { name: 'status', verbs: ['get', 'patch', 'update'] }

/** Creates a built-in kind, filling in defaults. */
export function defineKind(definition: KindDefinition): ApiKind {
  const { goTypeName, hasStatusSubresource = false, strategy = {}, ...overrides } = definition
  const group = overrides.group ?? ''
  const selectableFields = overrides.selectableFields ?? {}
  const emptyObject = decodeAsGoType({}, goTypeName).object
  return {
    group,
    version: 'v1',
    listKind: `${overrides.kind}List`,
    singular: overrides.kind.toLowerCase(),
    shortNames: [],
    categories: [],
    isNamespaced: true,
    verbs: allVerbs,
    subresources: hasStatusSubresource ? [statusSubresource] : [],
    collectionName: group === '' ? overrides.plural : `${overrides.plural}.${group}`,
    goTypeName,
    decode: (raw) => decodeAsGoType(raw, goTypeName),
    fromStorage: (object) => object,
    toStorage: (object) => object,
    selectableFields,
    selectorErrorStyle: Object.keys(selectableFields).length === 0 ? 'names' : 'own',
    isNamespaceSelectable: true,
    columns: [nameColumn, ageColumn],
    isCreatedByPut: false,
    requiresResourceVersion: false,
    deleteReturnsObject: false,
    hasGeneration: false,
    emptyBody: Object.fromEntries(Object.entries(emptyObject).filter(([key]) => key !== 'metadata')),
    isCustom: false,
    ...overrides,
    strategy,
  }
}
