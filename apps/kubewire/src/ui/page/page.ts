// The entry point of the web UI in the browser. It holds the page state and passes every event to `applyPageEvent`,
// which returns the next state and the effects to run. The visible view then redraws from that state. A Web Worker
// analyses the cluster's objects, and its replies are events too.

import type { EngineReply, EngineRequest } from '../engine/engine-messages.ts'
import type { TraceKind } from '../engine/trace-request.ts'
import { parseFragment } from '../view/address.ts'
import {
  applyPageEvent,
  initialPageState,
  type PageEffect,
  type PageEvent,
  type PageState,
} from '../view/page-state.ts'
import { byId } from './element.ts'
import { createFindingsView } from './findings-view.ts'
import { pollForChanges } from './follow-changes.ts'
import { keepFocus } from './keep-focus.ts'
import { createMapView } from './map-view.ts'
import { createObjectDialog } from './object-dialog.ts'
import { createPageHeader } from './page-head.ts'
import { createTraceView } from './path-view.ts'
import { createShortcuts } from './shortcuts.ts'
import { takeToken } from './token.ts'
import { createTraceForm } from './trace-form.ts'

let state: PageState = initialPageState
let isDrawScheduled = false
/** Where the user left the map, and where the next frame scrolls to. */
let mapScrollY = 0
let pendingScrollY: number | undefined
/** Whether the form was submitted. On a small screen, the verdict must then be scrolled into view. */
let isVerdictAwaited = false

const worker = new Worker('/worker.js', { type: 'module' })
const send = (request: EngineRequest): void => worker.postMessage(request)

// The browser would restore a position before the view is drawn.
history.scrollRestoration = 'manual'

const tokens = takeToken()
const main = byId('main')
const restoreFocus = keepFocus(main)
const head = createPageHeader()
const form = createTraceForm(() => state, emit)
const views = { map: createMapView(emit), path: createTraceView(emit), findings: createFindingsView(emit) }
const dialog = createObjectDialog(emit)

for (const view of Object.values(views)) view.element.tabIndex = -1
byId('head').replaceWith(head.element)
main.append(form.element, views.map.element, views.path.element, views.findings.element)
document.body.append(
  dialog.element,
  createShortcuts([
    { key: '/', description: 'focus the form', run: () => form.focus() },
    { key: 'e', description: 'explain a connection', run: () => openForm('explain') },
    { key: 'n', description: 'trace a DNS query', run: () => openForm('name') },
    { key: 'c', description: 'trace a connection', run: () => openForm('connection') },
    { key: 'u', description: 'trace an HTTP request', run: () => openForm('url') },
    { key: 'm', description: 'show the map', run: () => navigateTo('#map') },
    { key: 'f', description: 'show the findings', run: () => navigateTo('#findings') },
  ]),
)

worker.addEventListener('message', (event: MessageEvent<EngineReply>) => emit(event.data))
worker.addEventListener('error', (event) =>
  emit({ kind: 'failed', message: `failed to start the analysis worker: ${event.message}` }),
)
// The URL fragment selects what the page shows, such as `#map`.
window.addEventListener('hashchange', () => emit({ kind: 'moved', pageLocation: parseFragment(location.hash) }))

// The link's own fragment would replace that of the view.
byId('skip').addEventListener('click', (event) => {
  event.preventDefault()
  main.focus()
})

emit({ kind: 'moved', pageLocation: parseFragment(location.hash) })
// Polls the server, and reloads the input when the server's version of it (`generation`) changes.
void pollForChanges(
  tokens,
  (token) => send({ kind: 'load', token }),
  (message) => emit({ kind: 'lost', message }),
)

function emit(event: PageEvent): void {
  const previousView = visibleView(state)
  const update = applyPageEvent(state, event)
  state = update.state
  isVerdictAwaited ||= event.kind === 'asked'
  if (!isDrawScheduled) {
    isDrawScheduled = true
    // Draw once per animation frame, however many events arrive.
    requestAnimationFrame(draw)
  }
  for (const effect of update.effects) runEffect(effect)
  const view = visibleView(state)
  if (previousView === view) return
  if (previousView === 'map') mapScrollY = window.scrollY
  pendingScrollY = view === 'map' ? mapScrollY : 0
}

function visibleView({ view, loadError }: PageState): PageState['view'] | undefined {
  return loadError === undefined ? view : undefined
}

/** Runs an effect. `go` records the state in the URL fragment. The others are requests to the worker. */
function runEffect(effect: PageEffect): void {
  switch (effect.kind) {
    case 'ask':
      send({ kind: 'ask', sequenceNumber: effect.sequenceNumber, traceRequest: effect.traceRequest })
      break
    case 'check':
      send({ kind: 'check' })
      break
    case 'read-object':
      send({ kind: 'read-object', ref: effect.ref })
      break
    case 'go':
      if (effect.addsHistoryEntry) history.pushState(null, '', effect.hash)
      else history.replaceState(null, '', effect.hash)
  }
}

function draw(): void {
  isDrawScheduled = false
  head.show(state)
  form.show(state)
  const shown = views[state.view]
  // If a link leads away from its view, the keyboard continues in the new one.
  const losesFocus = Object.values(views).some(
    (view) => view !== shown && view.element.contains(document.activeElement),
  )
  main.hidden = state.loadError !== undefined
  for (const view of Object.values(views)) view.element.hidden = view !== shown
  shown.show(state)
  dialog.show(state)
  if (pendingScrollY !== undefined) window.scrollTo(0, pendingScrollY)
  pendingScrollY = undefined
  if (losesFocus) shown.element.focus({ preventScroll: true })
  // While results are awaited, the successor of the focused element may still come.
  const isSettled = state.findings !== undefined && state.traceState.kind !== 'asking' && hasAllSurveys(state)
  restoreFocus(isSettled ? shown.element : undefined)
  if (isVerdictAwaited && state.traceState.kind !== 'asking') {
    isVerdictAwaited = false
    shown.element.querySelector('.verdict-line')?.scrollIntoView({ block: 'nearest' })
  }
}

function hasAllSurveys({ view, summary, surveys }: PageState): boolean {
  return view !== 'map' || Object.keys(surveys).length === summary?.services.length
}

function openForm(kind: TraceKind): void {
  emit({ kind: 'form-chosen', formTab: kind })
  // Draw now rather than in the next frame, because the field must be visible and focused before the next keystroke.
  draw()
  form.focus()
}

function navigateTo(hash: string): void {
  location.hash = hash
}
