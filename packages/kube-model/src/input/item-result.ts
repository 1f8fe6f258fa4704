// The checks that `readItem` runs on one input object, and its result. The checks come from a generator: a function
// that turns Kubernetes objects into configuration, such as nginx.conf. A "protection" is a setting that restricts
// access, such as source ranges or authentication.

import type { DecodedFields } from '../api/decode-fields.ts'
import type { KubeObject } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import type { FieldPathError } from './field-errors.ts'
import type { InputItem } from './source-items.ts'

/** A generator's findings about one object's protections. */
export interface ProtectionCheck {
  /** True if the object has a setting that restricts access. */
  readonly isProtected: boolean
  /** Restrictions that have no effect because they are misplaced or misspelt. They cause the object to be skipped. */
  readonly misplacedProtections: readonly FieldPathError[]
  /** Other mistakes that could widen access. They also cause the object to be skipped. */
  readonly accessWideningErrors?: readonly FieldPathError[]
  /** The names of expected fields, such as `host`, that the object lacks because they are misspelt or misplaced. */
  readonly misplacedFieldNames?: readonly string[]
  readonly warnings?: readonly Problem[]
}

/** Inspects an object's access restrictions. Returns `undefined` for a kind that has none. */
export type FindProtections = (decoded: DecodedFields, rawObject: KubeObject) => ProtectionCheck | undefined

/** The generator-specific checks to run on each object. */
export interface GeneratorChecks {
  readonly findProtections?: FindProtections
}

/** An object or document that could not be read. It is kept because it may have been meant to restrict access. */
export interface UnreadableInput {
  readonly source: KubeObject | string
  /** The intended kind, if it can be determined. */
  readonly intendedKind?: string | undefined
  readonly problem: Problem
  readonly protectionCheck?: ProtectionCheck | undefined
}

/** The result of reading one item. Exactly one of `object` and `unreadable` is set. */
export interface ItemReadResult {
  readonly item: InputItem
  /** The object's group, kind, namespace and name, by which duplicates are detected. */
  readonly identity: string
  readonly object?: KubeObject
  readonly unreadable?: UnreadableInput
  readonly problems: readonly Problem[]
  /** Warnings about values that an API server would reject, but that do not cause the object to be skipped. */
  readonly validationWarnings: readonly Problem[]
  readonly isProtected?: boolean
  /** True for a custom resource that shares its kind with a built-in one. */
  readonly isLookalikeResource?: boolean
}
