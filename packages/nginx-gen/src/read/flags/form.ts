// Which form of nginx.conf is meant. Three released switches decide it: `balancing`, `routeData` and the pipeline's `routes`.
// Only this file reads them.

import type { ControllerOptions } from './controller-options.ts'

/**
 * Each form adds to the one before.
 *
 * - `without-lua`: endpoints and certificates are in the text. `--dynamic=false` runs it, and `generateNginx` adapts it to stock nginx.
 * - `server-blocks`: Lua has those, and each host has a server block. `--routes=static` runs it, and `renderConfig` returns it.
 * - `routed`: hosts and paths are in the routing table. `renderRouted` returns it, and an extension with annotations runs it.
 * - `route-data`: so are timeouts, source ranges and the rest of `RouteData`. ingress-ts runs it by default.
 */
export type ConfigForm = 'without-lua' | 'server-blocks' | 'routed' | 'route-data'

type Switches = Pick<ControllerOptions, 'balancing' | 'routeData'> & { readonly extraFamilies?: readonly unknown[] }

/** The form for these options. `routes` says whether the caller can serve a routing table. */
export function chooseForm(
  { balancing, routeData, extraFamilies = [] }: Switches,
  routes: 'static' | 'data',
): ConfigForm {
  if (balancing === 'static') return 'without-lua'
  if (routes === 'static') return 'server-blocks'
  // The directives of an extension may build on those that route data replaces.
  return routeData === true && extraFamilies.length === 0 ? 'route-data' : 'routed'
}

/** Whether nginx has Lua, as in every form but the first. */
export function hasLua(options: Switches): boolean {
  return chooseForm(options, 'static') !== 'without-lua'
}

/** Whether a form has a routing table. */
export function hasRoutingTable(form: ConfigForm): boolean {
  return form === 'routed' || form === 'route-data'
}

/** Whether Lua turns to the Service of `default-backend` at each request, so that a change of endpoints needs no reload. */
export function hasStandbyBackends(options: Switches): boolean {
  return hasLua(options) && options.routeData === true
}

/** Whether the workers end the sessions that would now be refused, and count `limit-connections` themselves. */
export function watchesSessions(options: ControllerOptions): boolean {
  return hasLua(options) && options.host?.sessionsDirectory !== undefined
}

/** The options under which `renderRouted` gives the form that ingress-ts runs. */
export function withRouteData<T extends Switches>(options: T): T {
  return { ...options, routeData: true }
}
