// Lists the supported iptables targets, for the parser, the printer and the simulator. To add one, create a file in
// this directory and add it to `Target` and `targetDefinitions`.

import type { TargetDefinition } from './define.ts'
import { type DnatTarget, dnatTarget } from './dnat.ts'
import { type JumpTarget, jumpTarget } from './jump.ts'
import { type MarkTarget, markTarget } from './mark.ts'
import { type MasqueradeTarget, masqueradeTarget } from './masquerade.ts'
import { type OpaqueTarget, opaqueTarget } from './opaque.ts'
import { type RejectTarget, rejectTarget } from './reject.ts'
import {
  type AcceptTarget,
  acceptTarget,
  type DropTarget,
  dropTarget,
  type ReturnTarget,
  returnTarget,
} from './verdict.ts'

/** The action of an iptables rule, such as `-j DNAT` or a jump to a chain. */
export type Target =
  | JumpTarget
  | ReturnTarget
  | AcceptTarget
  | DropTarget
  | RejectTarget
  | DnatTarget
  | MasqueradeTarget
  | MarkTarget
  | OpaqueTarget

/**
 * The definition of each kind of `Target`. `opaqueTarget` keeps the name and arguments of any unsupported target.
 *
 * The cast is needed because each definition accepts only its own kind. `targetDefinition` selects it by that kind.
 */
export const targetDefinitions: readonly TargetDefinition<Target>[] = [
  jumpTarget,
  returnTarget,
  acceptTarget,
  dropTarget,
  rejectTarget,
  dnatTarget,
  masqueradeTarget,
  markTarget,
  opaqueTarget,
] as readonly unknown[] as readonly TargetDefinition<Target>[]

const byKind = new Map(targetDefinitions.map((definition) => [definition.kind, definition]))
const byName = new Map(
  targetDefinitions.flatMap((definition) => definition.names.map((name) => [name, definition] as const)),
)

/** Returns the definition that prints and simulates a target. */
export function targetDefinition(target: Target): TargetDefinition<Target> {
  const definition = byKind.get(target.kind)
  if (definition === undefined) throw new Error(`no definition of target ${target.kind}`)
  return definition
}

/** Returns the definition that parses `-j NAME`, or `undefined` for a chain or an unsupported target. */
export function targetDefinitionByName(name: string): TargetDefinition<Target> | undefined {
  return byName.get(name)
}
