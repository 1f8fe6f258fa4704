// One request through the configuration that a model means, with what the data plane would hold.

import {
  type Model,
  modelLua,
  renderConfig,
  type SimulatedRequest,
  type SourceNode,
  simulateSource,
  sourceTree,
  type Trace,
} from '@kubewire/nginx-gen'
import { httpLevel, inForce } from '@kubewire/nginx-gen/internal'

import { oncePer } from '../input/knows.ts'

const treeOf = oncePer((model: Model) => sourceTree(renderConfig(model)))

/** Asks the rendered configuration of a model; `nodes` where it was rendered and read before, for many requests. */
export function simulateIngress(
  model: Model,
  request: SimulatedRequest,
  nodes: readonly SourceNode[] = treeOf(model),
): Trace {
  return simulateSource(nodes, request, { lua: modelLua(model) })
}

/** The first argument of a directive, as the location that answered has or inherits it. */
export function argumentInForce(model: Model, { server, location }: Trace, name: string): string | undefined {
  const levels = [httpLevel(treeOf(model)), ...[server, ...location].map((node) => node?.children ?? [])]
  return inForce(levels, name).at(-1)?.args[0]
}
