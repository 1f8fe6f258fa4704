// Computes the positions of the boxes and arrows in the web UI's map of which clients and Services connect to which.
// Arrows usually point from left to right. The text is monospaced, so its width follows from its length.
//
// A box is either a group of Services, a group of client Pods (`clients`), or the external clients (`outside`). dagre
// arranges the boxes in columns. This file then widens them and computes the arrows.
import { Graph, layout } from '@dagrejs/dagre'
import type { MapArrow, MapBox, MapGraph } from './map-graph.ts'

/** In pixels: a character's width, a line's height, a box's padding, and the height of its namespace caption. */
export const boxSizes = { charWidth: 7.9, lineHeight: 20, padding: 10, captionHeight: 14 } as const

interface Point {
  readonly x: number
  readonly y: number
}

/** A box with its top left corner and size. */
export type PlacedBox = MapBox & Point & { readonly width: number; readonly height: number }

/** A graph with coordinates. */
export interface MapLayout {
  readonly width: number
  readonly height: number
  readonly boxes: readonly PlacedBox[]
  /** The arrows, each with the `d` attribute of its SVG path. */
  readonly arrows: readonly (MapArrow & { readonly svgPath: string })[]
}

/** Lays the graph out with dagre. */
export function layoutMap({ boxes, arrows }: MapGraph): MapLayout {
  const clientIds = new Set(boxes.filter(({ kind }) => kind === 'clients').map(({ id }) => id))
  // If no Service calls another, all Services form one column. If there are also external clients, they go on its left
  // and the client Pods on its right, so that their arrows do not cross.
  const hasOneServiceColumn = arrows.every(({ from }) => from === 'outside' || clientIds.has(from))
  const hasClientsOnRight = hasOneServiceColumn && arrows.some(({ from }) => from === 'outside')
  const columnGap = hasOneServiceColumn ? 220 : 64
  const graph = new Graph().setGraph({
    rankdir: 'LR',
    nodesep: 14,
    edgesep: 10,
    ranksep: columnGap,
    marginx: 16,
    marginy: 16,
  })
  for (const box of boxes) graph.setNode(box.id, sizeOf(box))
  for (const { from, to } of arrows) {
    // dagre puts an edge's target to the right of its source, so a reversed edge moves the client to the right.
    if (hasClientsOnRight && clientIds.has(from)) graph.setEdge(to, from, {})
    else graph.setEdge(from, to, {})
  }
  layout(graph)
  const { width = 0, height = 0 } = graph.graph()
  const columnWidths = measureColumns(graph, boxes)
  const placed = placeBoxes(graph, boxes, columnWidths)
  const placement: Placement = { graph, placed, columnWidths, hasOneServiceColumn }
  return {
    width,
    height,
    boxes: [...placed.values()],
    arrows: arrows.map((arrow) => ({ ...arrow, svgPath: routeArrow(arrow, placement) })),
  }
}

/** Returns the width of each column's widest box. A column is identified by the x of its centre. */
function measureColumns(graph: Graph, boxes: readonly MapBox[]): ReadonlyMap<number, number> {
  const columnWidths = new Map<number, number>()
  for (const box of boxes) {
    const { x = 0 } = graph.node(box.id)
    columnWidths.set(x, Math.max(columnWidths.get(x) ?? 0, sizeOf(box).width))
  }
  return columnWidths
}

/** Returns the boxes by ID. Each gets the width of its column, so that arrows bend only between columns. */
function placeBoxes(
  graph: Graph,
  boxes: readonly MapBox[],
  columnWidths: ReadonlyMap<number, number>,
): ReadonlyMap<string, PlacedBox> {
  return new Map(
    boxes.map((box): [string, PlacedBox] => {
      const { x = 0, y = 0 } = graph.node(box.id)
      const size = { ...sizeOf(box), width: columnWidths.get(x) ?? 0 }
      return [box.id, { ...box, ...size, x: x - size.width / 2, y: y - size.height / 2 }]
    }),
  )
}

/** The positions from which the arrows are computed. */
interface Placement {
  /** dagre's result, with the centre of each box and the waypoints of each arrow. */
  readonly graph: Graph
  readonly placed: ReadonlyMap<string, PlacedBox>
  readonly columnWidths: ReadonlyMap<number, number>
  readonly hasOneServiceColumn: boolean
}

/** Returns the SVG path of an arrow. */
function routeArrow({ from, to }: MapArrow, { graph, placed, columnWidths, hasOneServiceColumn }: Placement): string {
  const fromCentre = graph.node(from)
  const toCentre = graph.node(to)
  // With one column of Services, no arrow crosses a column. Otherwise take dagre's points, without the two ends.
  const waypoints: readonly Point[] = hasOneServiceColumn ? [] : graph.edge(from, to).points.slice(1, -1)
  const bends = columnCrossings(waypoints, Math.sign(toCentre.x - fromCentre.x), columnWidths)
  const fromBox = placed.get(from)
  const toBox = placed.get(to)
  return curveThrough([
    ...(fromBox ? [sideFacing(fromBox, bends[0] ?? toCentre)] : []),
    ...bends,
    ...(toBox ? [sideFacing(toBox, bends.at(-1) ?? fromCentre)] : []),
  ])
}

/**
 * Returns the points at which an arrow enters and leaves each column that it crosses, so that it runs straight between
 * that column's boxes. Waypoints between columns are dropped.
 *
 * @param direction - 1 for an arrow that points right, -1 for one that points left
 */
function columnCrossings(
  waypoints: readonly Point[],
  direction: number,
  columnWidths: ReadonlyMap<number, number>,
): readonly Point[] {
  return waypoints.flatMap(({ x, y }) => {
    const halfWidth = (direction * (columnWidths.get(x) ?? 0)) / 2
    if (halfWidth === 0) return []
    return [
      { x: x - halfWidth, y },
      { x: x + halfWidth, y },
    ]
  })
}

function sizeOf({ namespace, lines }: MapBox): { width: number; height: number } {
  const { charWidth, lineHeight, padding, captionHeight } = boxSizes
  // The namespace caption, and a line that has a verdict, are drawn after a symbol, which takes two more characters.
  const longest = Math.max(
    2 + (namespace?.length ?? 0),
    ...lines.map(({ text, verdict }) => text.length + (verdict ? 2 : 0)),
  )
  return {
    width: longest * charWidth + 2 * padding,
    height: lines.length * lineHeight + padding + (namespace ? captionHeight : 0),
  }
}

/**
 * Returns the point on a box's left or right side that faces `bend`. dagre's own end points aim at the centre of the
 * box, which would make arrows cross neighbouring boxes.
 */
function sideFacing(box: PlacedBox, bend: Point): Point {
  const y = Math.min(Math.max(bend.y, box.y + boxSizes.padding), box.y + box.height - boxSizes.padding)
  return { x: bend.x < box.x ? box.x : box.x + box.width, y }
}

/** Returns an SVG path through the points that is horizontal at each of them. */
function curveThrough(points: readonly Point[]): string {
  return points
    .map(({ x, y }, at) => {
      const previous = points[at - 1]
      if (previous === undefined) return `M${x},${y}`
      const middleX = (previous.x + x) / 2
      return `C${middleX},${previous.y} ${middleX},${y} ${x},${y}`
    })
    .join(' ')
}
