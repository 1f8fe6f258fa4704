// Resolves kubectl-style names such as `deploy/tea` or `svc/shop/tea` against an input, for `dns explain`, `proxy
// explain` and `ingress explain`.

import { type ResolvedConnectionEnd, resolveConnectionEnd as resolve } from '@kubewire/kube-model/internal'
import { isAnalysedKind } from '../input/api-versions.ts'
import type { Input } from '../input/input.ts'
import { rethrowAsArgumentError } from '../layers/connection-end.ts'

/**
 * Resolves the source or destination of a connection. `defaultNamespace` is the namespace for a name that has none.
 *
 * @throws ArgumentError if the name is ambiguous, or the workload is not in the input
 */
export function resolveClientOrDestination(
  text: string,
  { objects, snapshot }: Pick<Input, 'objects' | 'snapshot'>,
  defaultNamespace?: string,
): ResolvedConnectionEnd {
  return rethrowAsArgumentError(() =>
    resolve(text, { objects: objects.filter(isAnalysedKind), snapshot }, defaultNamespace),
  )
}
