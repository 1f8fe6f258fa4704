// The `proxy_pass` of a stream server whose target may be an ExternalName.

import { joinHostPort } from '@kubewire/kube-model'
import { type ConfigNode, directive, literal } from '../config/node.ts'
import { destinationName, renderDestinationResolver } from '../destinations/query-name.ts'
import type { BackendEndpoint } from '../model/backend.ts'
import type { ControllerOptions } from '../options/controller-options.ts'

/** Resolves the name at each connection: in a constant `proxy_pass`, a name that does not exist would stop every reload. */
export function renderNamedTarget(
  { address, port }: BackendEndpoint,
  namespace: string,
  options: ControllerOptions,
): readonly ConfigNode[] {
  const isChecked = options.host?.hasResolver === true
  const name = isChecked ? destinationName(address, port, 'endpoint', namespace) : address
  return [
    ...(isChecked ? [renderDestinationResolver(options)] : []),
    directive('set', '$stream_target', literal(joinHostPort(name, port))),
    directive('proxy_pass', '$stream_target'),
  ]
}
