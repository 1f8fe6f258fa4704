// What the premises of a denial are about.

import type { Ingress, ObjectRef } from '@kubewire/kube-model'
import type { Decision } from '@kubewire/nginx-gen/internal'
import type { InferredController } from '../../cluster/controllers.ts'
import type { ExplainContext } from '../explain-context.ts'
import type { EngineHop } from '../hop.ts'
import type { EntryPoint } from '../plan.ts'
import type { WebRequest } from '../web/web-request.ts'

/** A request at an entry point. */
export interface EntryRequest {
  readonly entryPoint: EntryPoint
  readonly request: WebRequest
  /** What the simulated nginx does with a request for an Ingress. */
  readonly decision?: Decision | undefined
}

/** A failing hop, with what its premises are about. */
export interface Denial extends EntryRequest {
  readonly context: ExplainContext
  readonly hop: EngineHop
  readonly controller: InferredController | undefined
  /** The Ingresses that may affect the request. */
  readonly ingresses: readonly Ingress[]
  /** The route that takes the request. */
  readonly route: ObjectRef | undefined
}
