// Renders what Gateway API adds to the `http` block of nginx.conf, for base-config.ts.

import { block, type ConfigNode, directive, interpolated, literal } from '../../../language/syntax/node.ts'
import type { GatewayModel } from '../../../read/model/gateway.ts'
import type { RenderModel } from '../../nginx-conf/render-model.ts'
import type { SettingsClass } from '../classes/settings-class.ts'
import { renderSharedForwardedMaps } from './forwarded-origin.ts'
import { renderDedicatedServers } from './gateway-dedicated-servers.ts'
import { hasClientAddress, managedHeaderVariable } from './header-variables.ts'

/**
 * Renders the variables that Gateway API needs in the `http` block, and the servers of Gateways that have their own
 * Service.
 *
 * @param classes - the settings classes: named locations that routes with equal directives share
 */
export function renderGatewayHttp(
  { ports }: GatewayModel,
  classes: readonly SettingsClass[],
  render: RenderModel,
): readonly ConfigNode[] {
  const servers = renderDedicatedServers(ports, classes, render)
  return [...renderGatewayVariables(render), ...renderSharedForwardedMaps(render.model), ...servers]
}

/** Declares the variables that Lua sets while it serves a Gateway API route. */
function renderGatewayVariables(render: RenderModel): readonly ConfigNode[] {
  // Lua keeps per-request state in `$gateway_NAME` variables. A `map` with only an empty default declares each one.
  const namesWithDummyReader = ['action', 'prefix', 'port', 'auth_answer', 'forwarded_scheme']
  const otherNames = ['target', 'mirror_target', 'auth_target', 'auth_host', 'forwarded_port']
  const declarations = [...namesWithDummyReader, ...otherNames].map((name) =>
    block('map', [literal(''), `$gateway_${name}`], [directive('default', literal(''))]),
  )
  // Lua can set a variable only if some directive uses it. `dummyReader` is a map that exists only to use these.
  const dummyInputs = [...namesWithDummyReader.map((name) => `$gateway_${name}`), '$pass_access_scheme', '$pass_port']
  const dummyReader = block('map', [interpolated(dummyInputs.join('')), '$gateway_state'], [])
  // A header that contains the client's address gets its variable from a `map`, because `set` would read the address
  // before the realip module has replaced it.
  const clientAddressMaps = render.requestHeaders
    .filter(hasClientAddress)
    .map(({ name, value }) =>
      block('map', [literal(''), `$${managedHeaderVariable(name)}`], [directive('default', value)]),
    )
  return [...declarations, ...clientAddressMaps, dummyReader]
}
