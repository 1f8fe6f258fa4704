// kubectl's ways to name an object, resolved against an input.

import { type ResolvedPlace, resolvePlace as resolve } from '@kubewire/kube-model/internal'
import { isReadKind } from '../input/api-versions.ts'
import type { Input } from '../input/input.ts'
import { asArgument } from '../layers/proxy-place.ts'

/** @throws ArgumentError when a name is ambiguous, or a workload is not in the input */
export function resolvePlace(
  text: string,
  { objects, snapshot }: Pick<Input, 'objects' | 'snapshot'>,
  preferred?: string,
): ResolvedPlace {
  return asArgument(() => resolve(text, { objects: objects.filter(isReadKind), snapshot }, preferred))
}
