// The `multisocket` directive is validated and then ignored, so that Corefiles that use it still load. CoreDNS opens
// several sockets on one port to use more cores (plugin/multisocket). This server uses several processes instead, set
// by its `-workers` flag.

import { optionalArgument } from '../chain/arity.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { parseIntegerOrError } from './shared/zone-arguments.ts'

/** The limit that CoreDNS enforces. */
const maxSockets = 1024

export const multisocket: PluginDefinition<null> = definePlugin({
  name: 'multisocket',
  summary: 'Accepted and ignored; use the `-workers` flag for more cores.',
  syntax: '[SOCKETS]',
  args: optionalArgument,
  properties: {},
  takesNoBlock: true,
  configure(input) {
    const text = input.directives[0]?.args[0]?.text ?? '1'
    // The result is the number, or the error message that CoreDNS gets from Go's strconv.Atoi. `failPlain` reports an
    // error without a file position.
    const sockets = parseIntegerOrError(text, 'Atoi')
    if (typeof sockets === 'string') input.failPlain(`invalid num sockets: ${sockets}`)
    else if (sockets < 1) input.failPlain(`num sockets can not be zero or negative: ${sockets}`)
    else if (sockets > maxSockets) input.failPlain(`num sockets exceeds maximum (${maxSockets}): ${sockets}`)
    return null
  },
  // `isTransparent` declares that the plugin changes no answers, so the server may bypass it.
  create: () => ({ isTransparent: true }),
})
