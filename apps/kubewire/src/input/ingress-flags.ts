// The flags of the ingress controller that affect its configuration, for every command that reads Ingresses.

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

// `-v` means --verbose here.
const names = controllerOptionFlags.filter((name) => name !== 'v')

/** The flags. Commands read them through `ingressOptionsOf` alone. */
export const ingressFlags: object = {
  ...Object.fromEntries(names.map((name) => [name, controllerFlags[name]])),
  'gateway-class': {
    kind: 'string',
    default: 'kubewire',
    help: 'Treat Gateways of this class as handled by ingress-ts; * for all.',
  },
}

/** The controller's other flags, so that its arguments can be pasted. Those that would change what is read are left out. */
export const ignoredControllerFlags: object = Object.fromEntries(
  Object.entries(controllerFlags)
    .filter(
      ([name]) => ![...controllerOptionFlags, 'kubeconfig', 'apiserver-host', 'extension', 'version'].includes(name),
    )
    .map(([name, flag]) => [name, { ...flag, isHidden: true }]),
)

/** The options of the flags that were given; the others are left to the controller in the input, if there is one. */
export function ingressOptionsOf(
  values: object & { readonly environment?: Environment },
  given: ReadonlySet<string>,
): IngressOptions {
  const flags = Object.fromEntries(
    names.filter((name) => given.has(name)).map((name) => [name, (values as IngressFlags)[name]]),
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
