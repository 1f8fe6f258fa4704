// Decides which of the four forms of nginx.conf is generated; they differ in how much is moved from the file into Lua.
// The controller (ingress-ts) and the library functions use the checks here instead of reading these inputs directly:
//
// - `balancing`: `static` puts the endpoints in nginx.conf, so that Lua is not needed.
// - `routes`: `static` puts hosts and paths in nginx.conf, and `data` puts them in a routing table that Lua reads.
// - `routeData`: whether that table also has the settings of each route, such as timeouts.
// - `extraFamilies`: the groups of annotations that a user's plug-in (an extension) adds.
//
// | balancing | routes | routeData, and no extraFamilies | form            |
// | --------- | ------ | ------------------------------- | --------------- |
// | static    | any    | any                             | `without-lua`   |
// | dynamic   | static | any                             | `server-blocks` |
// | dynamic   | data   | no                              | `routed`        |
// | dynamic   | data   | yes                             | `route-data`    |

import type { ControllerOptions } from './controller-options.ts'

/**
 * The forms of nginx.conf. Each moves more into Lua than the one before, so that fewer changes need a reload.
 *
 * - `without-lua`: endpoints and certificates are in nginx.conf. `--dynamic=false` selects it, and `generateNginx`
 *   adapts it to stock nginx.
 * - `server-blocks`: Lua holds endpoints and certificates, and each host has a server block. `--routes=static` selects
 *   it, and `renderConfig` returns it.
 * - `routed`: hosts and paths are in the Lua routing table. `renderRouted` returns it, and ingress-ts uses it if an
 *   extension adds annotations.
 * - `route-data`: timeouts, source ranges, CORS, auth URLs and rate limit keys are in the routing table too. This is
 *   the default of ingress-ts.
 */
export type ConfigForm = 'without-lua' | 'server-blocks' | 'routed' | 'route-data'

type FormOptions = Pick<ControllerOptions, 'balancing' | 'routeData'> & { readonly extraFamilies?: readonly unknown[] }

/** Returns the form for these options. `routes` is `data` if the caller can supply nginx with a routing table. */
export function chooseConfigForm(
  { balancing, routeData, extraFamilies = [] }: FormOptions,
  routes: 'static' | 'data',
): ConfigForm {
  if (balancing === 'static') return 'without-lua'
  if (routes === 'static') return 'server-blocks'
  // The directives of an extension may depend on those that the `route-data` form omits.
  return routeData === true && extraFamilies.length === 0 ? 'route-data' : 'routed'
}

/** Reports whether the configuration uses Lua, as every form except `without-lua` does. */
export function hasLua(options: FormOptions): boolean {
  return options.balancing !== 'static'
}

/** Reports whether a form keeps hosts and paths in the Lua routing table. */
export function hasRoutingTable(form: ConfigForm): boolean {
  return form === 'routed' || form === 'route-data'
}

/**
 * Reports whether the Service of the `default-backend` annotation is a standby: Lua sends a request to it if the
 * regular backend has no endpoints at that moment. A backend can then lose or gain its endpoints without a reload.
 */
export function hasStandbyBackends(options: FormOptions): boolean {
  return hasLua(options) && options.routeData === true
}

/**
 * Reports whether the nginx workers track long-lived connections (sessions) in `sessionsDirectory`. They then close
 * those that the current access rules would deny, and enforce `limit-connections` in Lua.
 */
export function tracksOpenSessions(options: ControllerOptions): boolean {
  return hasLua(options) && options.host?.sessionsDirectory !== undefined
}

/** Returns the options with which `renderRouted` produces the `route-data` form, as ingress-ts does. */
export function withRouteData<T extends FormOptions>(options: T): T {
  return { ...options, routeData: true }
}
