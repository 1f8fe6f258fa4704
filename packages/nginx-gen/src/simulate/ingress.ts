// Simulates a request to an Ingress, using the nginx.conf and routing table that the controller would generate for a
// `Model` (the translated cluster).
//
// The result is a trace: a list of steps, each with its nginx `phase`, its directive or block (`node`), a description
// (`what`), and possibly a machine-readable tag (`fact`).

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Model } from '../read/model/model.ts'
import { equivalentServerBlock } from './host-block.ts'
import { isRouterCall, type LuaPort } from './lua-port.ts'
import { matchLocation } from './match-location.ts'
import type { ServerMatch } from './match-server.ts'
import type { SimulatedRequest } from './request.ts'
import { simulateSource } from './run.ts'
import { simulatedConfigOf } from './running-config.ts'
import type { SourceNode } from './source-tree.ts'
import type { Trace, TraceStep } from './trace.ts'
import { unsupportedRegexSteps } from './unknown-patterns.ts'

/**
 * Simulates a request and returns its trace, from whose `server` and `location` callers identify the Ingress.
 *
 * With dynamic routing, many hosts share one server, whose Lua router looks the request up in the routing table and
 * jumps to a named location. All paths with the same settings share that location, so neither block identifies an
 * Ingress. They are therefore replaced by the server and location that the host would have without dynamic routing.
 */
export function traceIngressRequest(model: Model, request: SimulatedRequest): Trace {
  // The parsed nginx.conf (`nodes`), and a function that stands in for its Lua blocks (`lua`).
  const running = simulatedConfigOf(model)
  // An error page may send the request through the router again, with another URI.
  const routedUris: string[] = []
  const lua: LuaPort = (code, state) => {
    if (isRouterCall(code)) routedUris.push(state.uri)
    return running.lua(code, state)
  }
  const trace = simulateSource(running.nodes, request, { lua })
  const server = trace.steps.find(({ phase }) => phase === 'server')?.node
  if (server === undefined || !hasRouter(server)) return trace
  // The server block that the host would have without dynamic routing. `route_host` names the routing table entry that
  // the router chose.
  const equivalentServer = equivalentServerBlock(model, request.host, trace.variables['route_host'])
  if (equivalentServer === undefined) return trace
  return replaceSharedLocations(
    replaceSharedServer(trace, equivalentServer, request),
    equivalentServer.server,
    routedUris,
  )
}

const hasRouter = memoizeByIdentity((server: SourceNode) => server.children.some(callsRouter))

function callsRouter(location: SourceNode | undefined): boolean {
  return location?.children.some(({ code }) => code !== undefined && isRouterCall(code)) ?? false
}

/**
 * Replaces the shared server in a trace by the host's own. The warnings about regexes that cannot be simulated are
 * recomputed too, because the shared server has other regexes than the host's own block.
 */
function replaceSharedServer(
  trace: Trace,
  { server, serverName, why }: ServerMatch,
  { path = '/' }: SimulatedRequest,
): Trace {
  const steps = trace.steps.flatMap((step): readonly TraceStep[] => {
    if (step.fact === 'unknown-regex') return []
    if (step.phase !== 'server' || step.node?.name !== 'server') return [step]
    return [
      { phase: 'server', node: server, what: `server ${serverName}`, why },
      ...unsupportedRegexSteps(server, path.split('?')[0] ?? ''),
    ]
  })
  // The trace of a malformed request has no server.
  return { ...trace, server: trace.server && server, steps }
}

/**
 * Replaces the router's `location /` and its jump to a shared named location (`@class-…`) by the location of `server`
 * that matches the same URI. `routedUris` has the URI of each pass through the router, in order. For example:
 *
 *   before: `location /`, the router's jump to `@class-…`, the later steps
 *   after:  `location /api/`, the later steps
 */
function replaceSharedLocations(trace: Trace, server: SourceNode, routedUris: readonly string[]): Trace {
  const uris = [...routedUris]
  const steps: TraceStep[] = []
  let location: readonly SourceNode[] = []
  for (const [index, step] of trace.steps.entries()) {
    // The tag `enters-class` marks the router's jump to a shared named location.
    if (step.fact === 'enters-class') continue
    if (step.phase !== 'location' || !callsRouter(step.node)) {
      steps.push(step)
      continue
    }
    const uri = uris.shift() ?? ''
    // `isRouted` is false if the router answered with a host-wide redirect, such as that of `app-root`, which belongs
    // to no location.
    const isRouted = trace.steps[index + 1]?.fact === 'enters-class'
    const match = isRouted ? matchLocation(server.children, uri) : undefined
    const node = match?.blocks.at(-1)
    if (match === undefined || node === undefined) continue
    location = match.blocks
    steps.push({ phase: 'location', node, what: `location ${node.args.join(' ')}`, why: match.why })
  }
  // `trace.location` is the final location, preceded by those that enclose it. It is kept if it is not a shared one.
  const [outermost] = trace.location
  const isSharedLocation = callsRouter(outermost) || outermost?.args[0]?.startsWith('@class-')
  return { ...trace, steps, location: isSharedLocation ? location : trace.location }
}
