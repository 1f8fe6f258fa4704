import { expect, it } from 'vitest'
import { controllerOptionsOfArgs } from './from-flags.ts'

it.each([
  [['/nginx-ingress-controller', '--election-id=x', '--configmap='], {}],
  [['--configmap', 'edge/settings', '--http-port=8080'], { configMap: 'edge/settings', httpPort: 8080 }],
  [['--watch-namespace-selector=team=a'], { watchNamespaceSelector: 'team=a' }],
  [
    ['--enable-ssl-passthrough', '--enable-annotation-validation=0'],
    { sslPassthrough: true, validatesAnnotations: false },
  ],
  [['--dynamic=false', '-v=5'], { balancing: 'static', debugLog: true }],
])('controllerOptionsOfArgs converts %j to options', (args, options) =>
  expect(controllerOptionsOfArgs(args)).toEqual(options),
)
