// Converts the ingress controller's command-line flags to `ControllerOptions` and `GatewayOptions`. The controller and
// the tools that simulate it share this mapping.

import { parseFlags } from '@kubewire/kube-model/internal'
import { type ControllerOptions, defaultControllerOptions } from './controller-options.ts'
import type { IngressFlags } from './flag-types.ts'
import { ingressFlags } from './flags.ts'
import type { GatewayOptions } from './gateway-options.ts'

const optionOfFlag: { readonly [N in keyof IngressFlags]?: keyof ControllerOptions } = {
  'ingress-class': 'ingressClass',
  'controller-class': 'controllerClass',
  'watch-ingress-without-class': 'watchWithoutClass',
  'ingress-class-by-name': 'classByName',
  'watch-namespace': 'watchNamespace',
  'watch-namespace-selector': 'watchNamespaceSelector',
  configmap: 'configMap',
  'tcp-services-configmap': 'tcpServices',
  'udp-services-configmap': 'udpServices',
  'default-backend-service': 'defaultBackendService',
  'default-ssl-certificate': 'defaultCertificate',
  'disable-catch-all': 'disableCatchAll',
  'disable-svc-external-name': 'disableExternalName',
  'annotations-prefix': 'annotationsPrefix',
  'enable-annotation-validation': 'validatesAnnotations',
  'allow-unsafe-snippet-directives': 'allowsUnsafeSnippets',
  'allow-local-ports': 'allowedLocalPorts',
  'host-ownership': 'hostOwnership',
  'max-server-blocks': 'maxServerBlocks',
  'max-password-cost': 'maxPasswordCost',
  'deep-inspect': 'deepInspect',
  'enable-ssl-passthrough': 'sslPassthrough',
  'enable-topology-aware-routing': 'topologyAwareRouting',
  'http-port': 'httpPort',
  'https-port': 'httpsPort',
  'ssl-passthrough-proxy-port': 'passthroughProxyPort',
  'default-server-port': 'defaultServerPort',
  'status-port': 'statusPort',
  'stream-port': 'streamPort',
  'healthz-port': 'healthzPort',
  'profiler-port': 'profilerPort',
  'health-check-path': 'healthCheckPath',
  'enable-metrics': 'metrics',
}

/** The names of the flags that `toControllerOptions` reads. */
export const controllerOptionFlags: readonly (keyof IngressFlags)[] = [
  ...(Object.keys(optionOfFlag) as (keyof IngressFlags)[]),
  'v',
  'dynamic',
]

/**
 * Converts parsed flags to options, omitting absent flags. An empty value overrides the option's default. If the option
 * has no default, an empty value means "not set" and is omitted too.
 *
 * @example
 * translateIngresses(snapshot, toControllerOptions({ 'default-ssl-certificate': 'edge/wildcard' }))
 */
export function toControllerOptions(flags: Partial<IngressFlags>): Partial<ControllerOptions> {
  const entries = Object.entries(optionOfFlag).flatMap(([name, option]) => {
    const value = flags[name as keyof IngressFlags]
    const isUnset = value === undefined || (String(value) === '' && defaultControllerOptions[option] === undefined)
    return isUnset ? [] : [[option, value] as const]
  })
  return {
    ...Object.fromEntries(entries),
    // Verbosity 5 and above sets nginx's `error_log` to the level `debug`.
    ...(flags.v === undefined ? {} : { debugLog: flags.v >= 5 }),
    ...(flags.dynamic === undefined ? {} : { balancing: flags.dynamic ? 'dynamic' : 'static' }),
  }
}

/**
 * Returns the Gateway API options of a controller that runs in `namespace`, or `undefined` without
 * `--enable-gateway-api`.
 */
export function toGatewayOptions(flags: IngressFlags, namespace: string): GatewayOptions | undefined {
  if (!flags['enable-gateway-api']) return undefined
  return {
    controllerName: flags['gateway-controller-name'],
    shared: flags['shared-gateways'],
    serviceType: flags['gateway-service-type'] || undefined,
    // This ConfigMap records which nginx port serves which Gateway.
    portsConfigMap: `${namespace}/${flags['election-id']}-gateway-ports`,
  }
}

/**
 * Converts the `args` of a controller's container, written as `--name=value` or `--name value`, to options. Unrelated
 * arguments and invalid values are skipped; the controller itself reports those at startup.
 */
export function controllerOptionsOfArgs(args: readonly string[]): Partial<ControllerOptions> {
  return toControllerOptions(flagsOfArgs(args))
}

/** Returns the flags that a container's `command` and `args` set validly, as the controller parses them. */
export function flagsOfArgs(args: readonly string[]): Partial<IngressFlags> {
  // `--` ends the flags of a wrapper, such as dumb-init. A scenario may write a flag with one dash.
  const words = args.filter((arg) => arg !== '--').map((arg) => arg.replace(/^-(?=[a-z][a-z-])/, '--'))
  const { values, given } = parseFlags(ingressFlags, words, { dialect: 'pflag' })
  return Object.fromEntries(Object.entries(values).filter(([name]) => given.has(name)))
}

/** The inverse of `controllerOptionsOfArgs`. Options without a flag are omitted. */
export function argsOfControllerOptions(options: Partial<ControllerOptions>): readonly string[] {
  const flags = [
    ...Object.entries(optionOfFlag).map(([name, option]) => [name, options[option]] as const),
    ['v', options.debugLog ? 5 : undefined],
    ['dynamic', options.balancing && options.balancing === 'dynamic'],
  ]
  return flags.flatMap(([name, value]) => (value === undefined ? [] : `--${name}=${value}`))
}
