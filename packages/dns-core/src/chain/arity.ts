// Argument counts that the definitions of many plugins and properties share.

import type { Arity } from './plugin-definition.ts'

/** The `max` of a directive or property that has no upper limit on its arguments. */
export const unlimited: number = Number.POSITIVE_INFINITY

export const noArguments: Arity = { min: 0, max: 0 }
export const optionalArgument: Arity = { min: 0, max: 1 }
export const oneArgument: Arity = { min: 1, max: 1 }
export const oneOrMoreArguments: Arity = { min: 1, max: unlimited }
export const anyArguments: Arity = { min: 0, max: unlimited }
