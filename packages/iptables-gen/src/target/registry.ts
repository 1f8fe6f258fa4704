// Lists the supported iptables targets, for the parser, the printer and the simulator. To add one, create a file in
// this directory and add it to `Target` and `targets`.

import type { TargetDefinition } from './define.ts'
import { type DnatTarget, dnat } from './dnat.ts'
import { type JumpTarget, jump } from './jump.ts'
import { type MarkTarget, markTarget } from './mark.ts'
import { type MasqueradeTarget, masquerade } from './masquerade.ts'
import { type OpaqueTarget, opaqueTarget } from './opaque.ts'
import { type RejectTarget, reject } from './reject.ts'
import { type AcceptTarget, accept, type DropTarget, drop, type ReturnTarget, returnTarget } from './verdict.ts'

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
export const targets: readonly TargetDefinition<Target>[] = [
  jump,
  returnTarget,
  accept,
  drop,
  reject,
  dnat,
  masquerade,
  markTarget,
  opaqueTarget,
] as readonly unknown[] as readonly TargetDefinition<Target>[]

const byKind = new Map(targets.map((definition) => [definition.kind, definition]))
const byName = new Map(targets.flatMap((definition) => definition.names.map((name) => [name, definition] as const)))

/** Returns the definition that prints and simulates a target. */
export function targetDefinition(target: Target): TargetDefinition<Target> {
  const definition = byKind.get(target.kind)
  if (definition === undefined) throw new Error(`no definition of target ${target.kind}`)
  return definition
}

/** Returns the definition that parses `-j NAME`, or `undefined` for a chain or an unsupported target. */
export function targetOfName(name: string): TargetDefinition<Target> | undefined {
  return byName.get(name)
}
