// Draws the web UI's map of Services and their callers as an SVG diagram. Screen readers and keyboard users use the
// table below it, which lists every connection.
//
// A box is a group of Services or clients, and an arrow represents the connections between two boxes. A "folded"
// namespace is collapsed into one box. A verdict is the simulated result of a connection, such as `reaches` or `fails`.
import { printRef } from '@kubewire/kube-model'
import type { MapService } from '../engine/summarize-cluster.ts'
import { boxSizes, layoutMap, type MapLayout, type PlacedBox } from '../view/layout-map.ts'
import { buildMapGraph, type MapConnection, type SurveyedService } from '../view/map-graph.ts'
import type { PageState } from '../view/page-state.ts'
import { html, setStyles, svg } from './element.ts'
import { explainHref, verdictSymbols } from './map-row.ts'

/**
 * The diagram. A web worker computes a "survey" of each Service: its callers, and the verdicts for external clients.
 * `show` draws once all surveys have arrived, and does not draw the same `services` array again.
 */
export interface MapPicture {
  readonly element: HTMLElement
  show(services: readonly MapService[], surveys: PageState['surveys']): void
}

/**
 * If there are several namespaces and their boxes have more lines of text than this in total, the namespaces start
 * folded.
 */
const maxUnfoldedLines = 60
/** A diagram with more boxes and arrows than this is not drawn, because it would be slow to lay out and unreadable. */
const maxShapes = 700

export function createMapPicture(): MapPicture {
  const element = html('div', { class: 'map-picture' })
  // The namespaces that the user has folded (true) or unfolded (false). The others follow the default.
  const userFolds = new Map<string, boolean>()
  let drawnServices: readonly MapService[] | undefined
  const draw = (services: readonly SurveyedService[]): void => {
    const namespaces = [...Map.groupBy(services, ({ ref }) => ref.namespace ?? '').keys()]
    const unfoldedLineCount = buildMapGraph(services, () => false).boxes.flatMap((box) => box.lines).length
    const isFoldedByDefault = namespaces.length > 1 && unfoldedLineCount > maxUnfoldedLines
    const isFolded = (namespace: string): boolean => userFolds.get(namespace) ?? isFoldedByDefault
    const toggleNamespace = (namespace: string): void => {
      const { scrollLeft = 0, scrollTop = 0 } = element.firstElementChild ?? {}
      userFolds.set(namespace, !isFolded(namespace))
      draw(services)
      element.firstElementChild?.scrollTo(scrollLeft, scrollTop)
    }
    const graph = buildMapGraph(services, isFolded)
    if (graph.boxes.length + graph.arrows.length > maxShapes) {
      // The message has no controls for folding, so forget the user's choices, which may have caused the excess.
      userFolds.clear()
      element.replaceChildren(html('p', { class: 'waiting' }, 'Too many connections for one picture. Use the filter.'))
      return
    }
    const legend =
      'Green: open from outside (✓). Blue: protected by a login (⊙) or by source ranges (◐). Grey: allowed between Pods. Red: fails (✕). Dashed: in part (½), or not known (?). Click an arrow or a name to explain it, and a namespace to fold or unfold it.'
    element.replaceChildren(
      html('div', { class: 'map-canvas' }, drawLayout(layoutMap(graph), toggleNamespace)),
      html('p', { class: 'quiet' }, legend),
    )
  }
  return {
    element,
    show: (services, surveys) => {
      element.hidden = services.length === 0
      if (services === drawnServices || element.hidden) return
      const surveyOf = ({ ref }: MapService): PageState['surveys'][string] | undefined => surveys[printRef(ref)]
      // Surveys arrive in order, so searching from the end finds a missing one soonest.
      if (services.findLast((service) => surveyOf(service) === undefined)) {
        element.replaceChildren(html('p', { class: 'waiting' }, 'Following the connections …'))
        return
      }
      drawnServices = services
      draw(
        services.flatMap((service) => {
          const survey = surveyOf(service)
          return survey ? { ...service, ...survey } : []
        }),
      )
    },
  }
}

function drawLayout(
  { width, height, boxes, arrows }: MapLayout,
  toggleNamespace: (namespace: string) => void,
): SVGElement {
  const arrowhead = svg(
    'marker',
    {
      id: 'map-head',
      viewBox: '0 0 8 8',
      refX: 8,
      refY: 4,
      markerWidth: 8,
      markerHeight: 8,
      markerUnits: 'userSpaceOnUse',
      orient: 'auto',
    },
    svg('path', { d: 'M0,0 L8,4 L0,8 z' }),
  )
  const picture = svg(
    'svg',
    {
      viewBox: `0 0 ${width} ${height}`,
      role: 'img',
      'aria-label': 'Who may call whom; the table below lists the same',
    },
    arrowhead,
    ...arrows.map(({ from, svgPath, verdict, connection }) =>
      withTraceLink(
        connection,
        `map-arrow to-${verdict}${from === 'outside' ? ' from-outside' : ''}`,
        // A wide, transparent copy of the line makes the arrow easier to click.
        svg('path', { class: 'map-grip', d: svgPath }),
        svg('path', { class: 'map-line', d: svgPath, 'marker-end': 'url(#map-head)' }),
      ),
    ),
    ...boxes.map((box) => drawBox(box, toggleNamespace)),
  )
  // The diagram shrinks to 80% to fit its container, and scrolls beyond that.
  return setStyles(picture, { 'max-width': `${width}px`, 'min-width': `${0.8 * width}px` })
}

function drawBox(
  { kind, namespace, lines, x, y, width, height }: PlacedBox,
  toggleNamespace: (namespace: string) => void,
): SVGElement {
  const { lineHeight, padding, captionHeight } = boxSizes
  const toggleFold = (): void => toggleNamespace(namespace ?? '')
  // Only a namespace's Services can be folded. A click unfolds a `folded` box, and one on its caption folds it again.
  const sign = { folded: '▸ ', services: '▾ ', clients: '', outside: '' }[kind]
  return svg(
    'g',
    { class: `map-box of-${kind}`, transform: `translate(${x} ${y})`, onclick: kind === 'folded' && toggleFold },
    svg('rect', { width, height, rx: 8 }),
    namespace !== undefined &&
      svg(
        'text',
        { class: 'map-caption', x: padding, y: captionHeight + 2, onclick: kind === 'services' && toggleFold },
        sign + namespace,
      ),
    ...lines.map(({ text, verdict, connection }, at) =>
      withTraceLink(
        connection,
        verdict ? `map-way to-${verdict}` : 'map-name',
        svg(
          'text',
          { x: padding, y: (at + 1) * lineHeight + (namespace ? captionHeight : 0) },
          verdict ? `${verdictSymbols[verdict]} ${text}` : text,
        ),
      ),
    ),
  )
}

/** Wraps shapes in a link to the view that follows `connection` hop by hop, or in a plain group if there is none. */
function withTraceLink(
  connection: MapConnection | undefined,
  classes: string,
  ...children: readonly SVGElement[]
): SVGElement {
  if (connection === undefined) return svg('g', { class: classes }, ...children)
  const { from, to } = connection
  return svg(
    'a',
    { class: classes, href: explainHref(connection), tabindex: -1 },
    svg('title', {}, `Explain ${from || 'outside'} → ${to}`),
    ...children,
  )
}
