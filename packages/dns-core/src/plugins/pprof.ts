// The `pprof` directive is accepted and ignored, so that Corefiles that use it still load. Go's profiling endpoint has
// no equivalent in Node.js.

import { optionalArgument } from '../chain/arity.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'

export const pprof: PluginDefinition<null> = definePlugin({
  name: 'pprof',
  summary: 'Accepted and ignored, with a warning: /debug/pprof is not served.',
  syntax: '[ADDRESS]',
  args: optionalArgument,
  properties: { block: { ...optionalArgument, syntax: '[RATE]', summary: 'Accepted and ignored.' } },
  isOnce: true,
  configure: () => null,
  create(_config, ports) {
    ports.log('warning', 'plugin/pprof: Go profiling is not available in coredns-ts; the directive is ignored')
    return {}
  },
})
