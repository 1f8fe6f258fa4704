// The ingress controller's flags that affect its configuration, offered by every command that reads Ingresses.

import * as crypto from 'node:crypto'
import type { IngressOptions } from '@kubewire/analysis'
import { controllerOptionsIn, type Environment } from '@kubewire/manifests/internal'
import {
  ingressFlags as controllerFlags,
  controllerOptionFlags,
  createKeyMatcher,
  type IngressFlags,
  toControllerOptions,
} from '@kubewire/nginx-gen'
import { defaultGatewayController } from '@kubewire/nginx-gen/gateway'

// The controller's `-v` (log level) is excluded, because in kubewire `-v` means `--verbose`.
const offeredFlagNames = controllerOptionFlags.filter((name) => name !== 'v')

/** The flag table. It is untyped because commands read the values only through `ingressOptionsOf`. */
export const ingressFlags: object = {
  ...Object.fromEntries(offeredFlagNames.map((name) => [name, controllerFlags[name]])),
  'gateway-class': {
    kind: 'string',
    default: 'kubewire',
    help: 'Treat Gateways of this class as handled by ingress-ts; * for all.',
  },
}

/**
 * The controller's remaining flags, hidden and ignored, so that users can paste the controller's argument list. Flags
 * that look as if they select the input, such as `--kubeconfig`, are not included.
 */
export const ignoredControllerFlags: object = Object.fromEntries(
  Object.entries(controllerFlags)
    .filter(
      ([name]) => ![...controllerOptionFlags, 'kubeconfig', 'apiserver-host', 'extension', 'version'].includes(name),
    )
    .map(([name, flag]) => [name, { ...flag, isHidden: true }]),
)

/**
 * Converts the flags that were given into controller options. They override the options that the selected environment
 * of kubewire.yaml declares. Other options stay unset, so that they can be taken from a controller among the input
 * objects.
 */
export function ingressOptionsOf(
  values: object & { readonly environment?: Environment },
  given: ReadonlySet<string>,
): IngressOptions {
  const flags = Object.fromEntries(
    offeredFlagNames.filter((name) => given.has(name)).map((name) => [name, (values as IngressFlags)[name]]),
  )
  const gateway = {
    controllerName: defaultGatewayController,
    assumedClasses: [(values as { 'gateway-class': string })['gateway-class']],
  }
  return {
    ...(values.environment && controllerOptionsIn(values.environment)),
    ...toControllerOptions(flags),
    ...(given.has('gateway-class') ? { gateway } : {}),
    keyMatches: createKeyMatcher(crypto),
  }
}
