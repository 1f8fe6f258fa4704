// Applies `proxy-buffer-size` and the proxy timeouts to the limits that nginx has apart for gRPC and FastCGI.
// ingress-nginx does not (its issues 9363, 12434 and 6807), so a limit is only ever raised.

import { type Directive, directive, literal } from '../../language/syntax/node.ts'
import { bytesOf } from '../../language/values/values.ts'
import { featureOf, type RenderContext } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import { snippetsHaveDirective } from './as-data.ts'
import { backendProtocolFamily } from './backend-protocol.ts'
import type { ProxyAnnotations } from './proxy-render.ts'

const defaultGrpcBufferKb = 4
const defaultTimeoutSeconds = 60

/** A limit that a snippet may set is left to the snippet. */
export function renderProtocolLimits(value: ProxyAnnotations, context: RenderContext): readonly Directive[] {
  const { location, settings, setHeader } = context
  const limits: Directive[] = []
  const raiseTimeout = (name: string, seconds: number, currentSeconds: number): void => {
    if (seconds > currentSeconds) limits.push(directive(name, `${seconds}s`))
  }
  if (setHeader === 'grpc_set_header') {
    if (bytesOf(value.bufferSize) > 1024 * (settings['grpc-buffer-size-kb'] || defaultGrpcBufferKb))
      limits.push(directive('grpc_buffer_size', literal(value.bufferSize)))
    // The client's side of a stream is a request body. A shortened timeout is a protection against slow clients.
    const bodySeconds = settings['client-body-timeout']
    if (bodySeconds >= defaultTimeoutSeconds) raiseTimeout('client_body_timeout', value.readTimeout, bodySeconds)
  }
  const { protocol } = featureOf(location.features, backendProtocolFamily)
  if (protocol === 'FCGI' && location.route.backend !== defaultBackendName) {
    raiseTimeout('fastcgi_send_timeout', value.sendTimeout, defaultTimeoutSeconds)
    raiseTimeout('fastcgi_read_timeout', value.readTimeout, defaultTimeoutSeconds)
  }
  return limits.filter(({ name }) => !snippetsHaveDirective(context, new RegExp(`^(?:${name}|include)$`)))
}
