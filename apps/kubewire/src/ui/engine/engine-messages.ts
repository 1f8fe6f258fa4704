// The messages between the web UI's page (page.ts) and the Web Worker that runs the analysis (worker.ts).

import type { RuleFinding } from '@kubewire/analysis'
import type { ObjectRef, Problem } from '@kubewire/kube-model'
import type { TraceResult } from '../path/path.ts'
import type { ClusterSummary } from './summarize-cluster.ts'
import type { ServiceSurvey } from './survey-service.ts'
import type { TraceRequest } from './trace-request.ts'

/** A message from the page to the worker. */
export type EngineRequest =
  /** Fetches the input from the server and creates a new analysis engine for it. */
  | { readonly kind: 'load'; readonly token: string }
  /**
   * Traces a DNS query, connection or HTTP request through the cluster. The reply is `answered`, or `refused` if the
   * trace throws. It repeats the `sequenceNumber`, so that the page can discard outdated replies.
   */
  | { readonly kind: 'ask'; readonly sequenceNumber: number; readonly traceRequest: TraceRequest }
  /** Requests the input's problems and lint findings. The reply is `checked`. */
  | { readonly kind: 'check' }
  /** Requests one Kubernetes object as YAML. The reply is `object-read`. */
  | { readonly kind: 'read-object'; readonly ref: ObjectRef }

/** A message from the worker to the page. */
export type EngineReply =
  | { readonly kind: 'loaded'; readonly summary: ClusterSummary }
  /**
   * Says who may call a Service, and whether it can be reached from outside. Sent after `loaded`, once for each
   * Service.
   */
  | { readonly kind: 'surveyed'; readonly ref: ObjectRef; readonly survey: ServiceSurvey }
  /** The input could not be loaded, so what the page shows may be outdated. */
  | { readonly kind: 'lost'; readonly message: string }
  /** Reports another error in the worker, except that of a trace. */
  | { readonly kind: 'failed'; readonly message: string }
  | { readonly kind: 'answered'; readonly sequenceNumber: number; readonly result: TraceResult }
  | { readonly kind: 'refused'; readonly sequenceNumber: number; readonly message: string }
  | { readonly kind: 'checked'; readonly problems: readonly Problem[]; readonly findings: readonly RuleFinding[] }
  | { readonly kind: 'object-read'; readonly ref: ObjectRef; readonly text: string }
