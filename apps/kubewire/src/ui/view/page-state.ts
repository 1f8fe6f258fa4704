// The state of the web UI, and the pure reducer that applies events to it. Side effects are returned as values, and
// page.ts runs them. A web worker analyses the input (the Kubernetes objects) for the three views:
//
// - `map` shows a "survey" of each Service: which Pods may call it, and whether its external URLs work.
// - `findings` shows the problems that the worker found in the input.
// - `path` shows a trace: the simulated path of one DNS query, connection or HTTP request through the cluster.

import type { RuleFinding } from '@kubewire/analysis'
import { type ObjectRef, type Problem, printRef } from '@kubewire/kube-model'
import type { EngineReply } from '../engine/engine-messages.ts'
import type { ClusterSummary } from '../engine/summarize-cluster.ts'
import type { ServiceSurvey } from '../engine/survey-service.ts'
import type {
  DnsTraceRequest,
  ExplainTraceRequest,
  HttpTraceRequest,
  PacketTraceRequest,
  TraceKind,
  TraceRequest,
} from '../engine/trace-request.ts'
import type { TraceResult } from '../path/path.ts'
import { type PageLocation, printFragment } from './address.ts'

/** The current content of each trace form: end to end (`explain`), DNS query, packet and HTTP request. */
export interface TraceDrafts {
  readonly explain: ExplainTraceRequest
  readonly name: DnsTraceRequest
  readonly connection: PacketTraceRequest
  readonly url: HttpTraceRequest
}

/**
 * The progress of the current trace: running (`asking`), finished (`answered`) or failed (`refused`). While it runs,
 * `previousResult` keeps a directly preceding result visible.
 */
export type TraceState =
  | { readonly kind: 'none' }
  | { readonly kind: 'asking'; readonly previousResult: TraceResult | undefined }
  | { readonly kind: 'answered'; readonly result: TraceResult }
  | { readonly kind: 'refused'; readonly message: string }

/** Everything that the page shows. */
export interface PageState {
  readonly view: PageLocation['view']
  readonly formTab: TraceKind
  readonly drafts: TraceDrafts
  /** The request whose trace is shown. */
  readonly currentRequest: TraceRequest | undefined
  /** Identifies the latest trace request. Replies with another number are ignored. */
  readonly sequenceNumber: number
  readonly traceState: TraceState
  /** The ID of the selected card (a box in the trace diagram), or empty for the default. */
  readonly selectedCardId: string
  readonly summary: ClusterSummary | undefined
  /** The callers and entry point verdicts of each Service, keyed by its object reference as text (`printRef`). */
  readonly surveys: { readonly [service: string]: ServiceSurvey }
  /** Like `findings`, undefined until the worker has checked the input. */
  readonly problems: readonly Problem[] | undefined
  readonly findings: readonly RuleFinding[] | undefined
  /** The text of the map's filter field. */
  readonly filter: string
  /** The maximum number of Services that the map's table shows. */
  readonly rowLimit: number
  /** The object in the open dialog. `text` is its YAML, once the worker has sent it. */
  readonly dialogObject: { readonly ref: ObjectRef; readonly text: string | undefined } | undefined
  /** Why the page does not have the current input. It then shows no view. */
  readonly loadError: string | undefined
  /** An error of the worker that affects only part of the page. */
  readonly workerError: string | undefined
}

/** A reply from the worker, or a user action. */
export type PageEvent =
  // The worker loaded the input, surveyed one Service, checked the input, read an object, or failed. Or it finished a
  // trace (`answered`), or could not run it (`refused`).
  | EngineReply
  // The URL fragment changed.
  | { readonly kind: 'moved'; readonly pageLocation: PageLocation }
  // The user edited a trace form (`drafted`), switched to another, or submitted one (`asked`).
  | { readonly kind: 'drafted'; readonly traceRequest: TraceRequest }
  | { readonly kind: 'form-chosen'; readonly formTab: TraceKind }
  | { readonly kind: 'asked'; readonly traceRequest: TraceRequest }
  // The user selected a card, filtered the map, or clicked "Show more" in the map's table.
  | { readonly kind: 'card-chosen'; readonly selectedCardId: string }
  | { readonly kind: 'filtered'; readonly filter: string }
  | { readonly kind: 'more-wanted' }
  // The dialog with an object's YAML was opened or closed.
  | { readonly kind: 'object-wanted'; readonly ref: ObjectRef }
  | { readonly kind: 'object-closed' }

/**
 * A side effect: a request to the worker, or (`go`) an update of the URL fragment. With `addsHistoryEntry`, `go` adds a
 * browser history entry instead of replacing the current one.
 */
export type PageEffect =
  | { readonly kind: 'ask'; readonly sequenceNumber: number; readonly traceRequest: TraceRequest }
  | { readonly kind: 'check' }
  | { readonly kind: 'read-object'; readonly ref: ObjectRef }
  | { readonly kind: 'go'; readonly hash: string; readonly addsHistoryEntry: boolean }

/** The next state, and the effects to run. */
export interface PageUpdate {
  readonly state: PageState
  readonly effects: readonly PageEffect[]
}

// The number of Services that the map shows at first, and that "Show more" adds.
const mapPageSize = 300

/** The initial state. */
export const initialPageState: PageState = {
  view: 'map',
  formTab: 'explain',
  drafts: {
    explain: { kind: 'explain', from: '', to: '' },
    name: { kind: 'name', name: '', type: 'A', client: '' },
    connection: { kind: 'connection', from: '', to: '', protocol: '', node: '' },
    url: { kind: 'url', method: 'GET', url: '', headers: [] },
  },
  currentRequest: undefined,
  sequenceNumber: 0,
  traceState: { kind: 'none' },
  selectedCardId: '',
  summary: undefined,
  surveys: {},
  problems: undefined,
  findings: undefined,
  filter: '',
  rowLimit: mapPageSize,
  dialogObject: undefined,
  loadError: undefined,
  workerError: undefined,
}

/** Applies one event to the state. */
export function applyPageEvent(state: PageState, event: PageEvent): PageUpdate {
  switch (event.kind) {
    case 'loaded':
      return showInput(state, event.summary)
    case 'surveyed':
      return withoutEffects({ ...state, surveys: { ...state.surveys, [printRef(event.ref)]: event.survey } })
    case 'checked':
      return withoutEffects({ ...state, problems: event.problems, findings: event.findings })
    case 'lost':
      return withoutEffects(withoutResults(state, event.message))
    case 'failed':
      return withoutEffects({ ...state, workerError: event.message })
    case 'moved':
      return navigate(state, event.pageLocation)
    case 'drafted':
      return withoutEffects({
        ...state,
        formTab: event.traceRequest.kind,
        drafts: withDraft(state.drafts, event.traceRequest),
      })
    case 'form-chosen':
      return withoutEffects({ ...state, formTab: event.formTab })
    case 'asked': {
      const started = startTrace(
        { ...state, view: 'path', selectedCardId: '', dialogObject: undefined },
        event.traceRequest,
      )
      const hash = printFragment({ view: 'path', traceRequest: event.traceRequest, selectedCardId: '' })
      const addsHistoryEntry = state.view !== 'path' || !isCurrentRequest(state, event.traceRequest)
      return { state: started.state, effects: [...started.effects, { kind: 'go', hash, addsHistoryEntry }] }
    }
    case 'answered':
      if (event.sequenceNumber !== state.sequenceNumber) return withoutEffects(state)
      return withoutEffects({ ...state, traceState: { kind: 'answered', result: event.result } })
    case 'refused':
      if (event.sequenceNumber !== state.sequenceNumber) return withoutEffects(state)
      return withoutEffects({ ...state, traceState: { kind: 'refused', message: event.message } })
    case 'card-chosen':
      return selectCard(state, event.selectedCardId)
    case 'filtered':
      return withoutEffects({ ...state, filter: event.filter, rowLimit: mapPageSize })
    case 'more-wanted':
      return withoutEffects({ ...state, rowLimit: state.rowLimit + mapPageSize })
    case 'object-wanted':
      return {
        state: { ...state, dialogObject: { ref: event.ref, text: undefined } },
        effects: [{ kind: 'read-object', ref: event.ref }],
      }
    case 'object-read':
      // Compare by value, because references come back from the worker as copies.
      return state.dialogObject !== undefined && printRef(state.dialogObject.ref) === printRef(event.ref)
        ? withoutEffects({ ...state, dialogObject: { ref: event.ref, text: event.text } })
        : withoutEffects(state)
    case 'object-closed':
      return withoutEffects({ ...state, dialogObject: undefined })
  }
}

function withoutEffects(state: PageState): PageUpdate {
  return { state, effects: [] }
}

/** Asks again for all that is shown, because it may have changed with the input. */
function showInput(state: PageState, summary: ClusterSummary): PageUpdate {
  if (summary.loadError !== undefined) return withoutEffects(withoutResults({ ...state, summary }, summary.loadError))
  const next = { ...state, summary, surveys: {}, loadError: undefined, workerError: undefined }
  const { currentRequest, dialogObject } = state
  const retraced = currentRequest === undefined ? withoutEffects(next) : startTrace(next, currentRequest)
  const dialogEffects = dialogObject === undefined ? [] : [{ kind: 'read-object', ref: dialogObject.ref } as const]
  return { state: retraced.state, effects: [...retraced.effects, ...dialogEffects, { kind: 'check' }] }
}

/** Drops every result, including that of a running trace. */
function withoutResults(state: PageState, loadError: string): PageState {
  const { surveys, problems, findings, traceState, dialogObject } = initialPageState
  const sequenceNumber = state.sequenceNumber + 1
  return { ...state, surveys, problems, findings, traceState, dialogObject, sequenceNumber, loadError }
}

function startTrace(state: PageState, traceRequest: TraceRequest): PageUpdate {
  const sequenceNumber = state.sequenceNumber + 1
  const previousResult = state.traceState.kind === 'answered' ? state.traceState.result : undefined
  return {
    state: {
      ...state,
      sequenceNumber,
      currentRequest: traceRequest,
      formTab: traceRequest.kind,
      drafts: withDraft(state.drafts, traceRequest),
      traceState: { kind: 'asking', previousResult },
    },
    effects: [{ kind: 'ask', sequenceNumber, traceRequest }],
  }
}

/** Handles a change of the URL fragment, caused by a link or the browser's back and forward buttons. */
function navigate(state: PageState, pageLocation: PageLocation): PageUpdate {
  if (pageLocation.view !== 'path')
    return withoutEffects({ ...state, view: pageLocation.view, dialogObject: undefined })
  const next = { ...state, view: 'path', selectedCardId: pageLocation.selectedCardId, dialogObject: undefined } as const
  const { traceRequest } = pageLocation
  if (!isCurrentRequest(state, traceRequest)) return startTrace(next, traceRequest)
  // The form may have been edited since.
  return withoutEffects({ ...next, formTab: traceRequest.kind, drafts: withDraft(state.drafts, traceRequest) })
}

// Selects a card. This replaces the current history entry, so that Back leads to the previous trace.
function selectCard(state: PageState, selectedCardId: string): PageUpdate {
  const next = { ...state, selectedCardId }
  if (state.currentRequest === undefined) return withoutEffects(next)
  const hash = printFragment({ view: 'path', traceRequest: state.currentRequest, selectedCardId })
  return { state: next, effects: [{ kind: 'go', hash, addsHistoryEntry: false }] }
}

function withDraft(drafts: TraceDrafts, traceRequest: TraceRequest): TraceDrafts {
  return { ...drafts, [traceRequest.kind]: traceRequest }
}

function isCurrentRequest({ currentRequest }: PageState, traceRequest: TraceRequest): boolean {
  return (
    currentRequest !== undefined &&
    printFragment({ view: 'path', traceRequest: currentRequest, selectedCardId: '' }) ===
      printFragment({ view: 'path', traceRequest, selectedCardId: '' })
  )
}
