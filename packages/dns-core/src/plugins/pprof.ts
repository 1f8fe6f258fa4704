// The `pprof` directive is accepted and ignored, so that Corefiles that use it still load. Go's profiling endpoint has
// no equivalent in Node.js.

import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'

export const pprof: PluginDefinition<null> = definePlugin({
  name: 'pprof',
  summary: 'Accepted and ignored, with a warning: /debug/pprof is not served.',
  syntax: '[ADDRESS]',
  args: { min: 0, max: 1 },
  properties: { block: { min: 0, max: 1, syntax: '[RATE]', summary: 'Accepted and ignored.' } },
  isOnce: true,
  configure: () => null,
  create(_config, ports) {
    ports.log('warning', 'plugin/pprof: Go profiling is not available in coredns-ts; the directive is ignored')
    return {}
  },
})
