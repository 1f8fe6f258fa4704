// The ingress controller's flags that affect its configuration, offered by every command that reads Ingresses.

import * as crypto from 'node:crypto'
import type { IngressOptions } from '@kubewire/analysis'
import { controllerOptionsIn, type Environment } from '@kubewire/manifests/internal'
import { createKeyMatcher } from '@kubewire/nginx-gen'
import { defaultGatewayController } from '@kubewire/nginx-gen/gateway'
import {
  ingressFlags as controllerFlags,
  controllerOptionFlags,
  type IngressFlags,
  toControllerOptions,
} from '@kubewire/nginx-gen/internal'

// The controller's `-v` (log level) is excluded, because in kubewire `-v` means `--verbose`.
const offeredFlagNames = controllerOptionFlags.filter((name) => name !== 'v')

/**
 * The flag definitions, by name. The type is only `object`, because commands read the values through
 * `ingressOptionsOf`. "ingress-ts" is this project's ingress controller.
 */
export const ingressFlags: object = {
  ...Object.fromEntries(offeredFlagNames.map((name) => [name, controllerFlags[name]])),
  'gateway-class': {
    kind: 'string',
    default: 'kubewire',
    help: 'Treat Gateways of this class as handled by ingress-ts; * for all.',
  },
}

/**
 * The controller's remaining flags, hidden and ignored, so that users can paste the controller's argument list. Four
 * are excluded, because a user would expect them to take effect: `--kubeconfig` and `--apiserver-host` (which select a
 * cluster), `--extension` (which loads a module that changes the configuration) and `--version`.
 */
export const ignoredControllerFlags: object = Object.fromEntries(
  Object.entries(controllerFlags)
    .filter(
      ([name]) => ![...controllerOptionFlags, 'kubeconfig', 'apiserver-host', 'extension', 'version'].includes(name),
    )
    .map(([name, flag]) => [name, { ...flag, isHidden: true }]),
)

/**
 * Returns the controller options. The flags on the command line (`givenFlagNames` has their names) override the options
 * in `values.environment`, which is the selected environment of the project file kubewire.yaml. Other options stay
 * unset, so that they can be taken from the arguments of the controller's workload, if the manifests include it.
 */
export function ingressOptionsOf(
  values: object & { readonly environment?: Environment },
  givenFlagNames: ReadonlySet<string>,
): IngressOptions {
  const flags = Object.fromEntries(
    offeredFlagNames.filter((name) => givenFlagNames.has(name)).map((name) => [name, (values as IngressFlags)[name]]),
  )
  const gateway = {
    controllerName: defaultGatewayController,
    assumedClasses: [(values as { 'gateway-class': string })['gateway-class']],
  }
  return {
    ...(values.environment && controllerOptionsIn(values.environment)),
    ...toControllerOptions(flags),
    ...(givenFlagNames.has('gateway-class') ? { gateway } : {}),
    // Checks that the private key of a TLS Secret matches its certificate.
    keyMatches: createKeyMatcher(crypto),
  }
}
