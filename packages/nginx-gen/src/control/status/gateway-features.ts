// Lists the Gateway API features that the controller supports. gateway-status.ts puts them in the status of its
// GatewayClasses.

import { hasHttp2Directive } from '../../read/flags/nginx-version.ts'
import type { Model } from '../../read/model/model.ts'

/** Lists the Gateway API conformance features that the controller supports with these options and settings. */
export function supportedGatewayFeatures({ options, settings }: Model): readonly string[] {
  const withPrefix = (prefix: string, names: string): readonly string[] =>
    names.split(/\s+/).map((name) => prefix + name)
  const serviceType = options.gateway?.serviceType
  return [
    ...withPrefix('', 'Gateway HTTPRoute ReferenceGrant ListenerSet BackendTLSPolicy'),
    ...withPrefix(
      'Gateway',
      `AddressEmpty HTTPListenerIsolation HTTPSListenerDetectMisdirectedRequests
      RouteHostnameIntersectionPrecedence BackendClientCertificate`,
    ),
    ...withPrefix(
      'HTTPRoute',
      `MethodMatching QueryParamMatching ResponseHeaderModification BackendRequestHeaderModification
      PortRedirect SchemeRedirect PathRedirect 303RedirectStatusCode 307RedirectStatusCode 308RedirectStatusCode
      HostRewrite PathRewrite BackendURLRewrite RequestMirror RequestMultipleMirrors RequestPercentageMirror
      RequestTimeout BackendTimeout RetryCodes RetryConnectionError CORS BackendProtocolWebSocket NamedRouteRule
      ParentRefPort DestinationPortMatching`,
    ),
    // These features need HTTP/1.1 and HTTP/2 on the same cleartext port.
    ...(settings['use-http2'] && hasHttp2Directive(options)
      ? withPrefix('', 'GRPCRoute GRPCRouteNamedRouteRule GRPCRouteRequestHeaderModifier HTTPRouteBackendProtocolH2C')
      : []),
    // The remaining features need Gateways with their own Service (`--gateway-service-type`).
    ...(serviceType === undefined
      ? []
      : withPrefix(
          'Gateway',
          'Port8080 Infrastructure FrontendClientCertificateValidation FrontendClientCertificateValidationInsecureFallback',
        )),
    ...(serviceType === undefined
      ? []
      : ['TLSRoute', 'TLSRouteModeTerminate', 'TLSRouteModeMixed', 'TCPRoute', 'UDPRoute']),
    ...(serviceType === 'LoadBalancer' ? ['GatewayStaticAddresses'] : []),
  ]
}
