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
  [['--allow-local-ports=9000', '--allow-local-ports', '9001,9002'], { allowedLocalPorts: ['9000', '9001', '9002'] }],
  [['-v5', '--http-port=0x50'], { debugLog: true, httpPort: 80 }],
  [['--election-id', '--configmap=edge/settings'], {}],
  [
    ['--http-port=8080', '--http-port=eighty', '--unknown', '--deep-inspect=false'],
    { httpPort: 8080, deepInspect: false },
  ],
  [['/usr/bin/dumb-init', '--', '/nginx-ingress-controller', '--http-port=8080'], { httpPort: 8080 }],
  [['-enable-ssl-passthrough', '-http-port', '8080'], { sslPassthrough: true, httpPort: 8080 }],
])('controllerOptionsOfArgs converts %j to options', (args, options) =>
  expect(controllerOptionsOfArgs(args)).toEqual(options),
)
