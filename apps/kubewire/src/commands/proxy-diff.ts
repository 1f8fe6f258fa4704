// `kubewire proxy diff` simulates kube-proxy's rules for two sets of manifests, and reports the packets whose
// destination or outcome differs. With `--live`, the old set is read from a running cluster.

import { diffProxy } from '@kubewire/analysis'
import type { ClusterSnapshot } from '@kubewire/kube-model'
import { type CliCommand, defineCommand } from '../command.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { proxyFlags, readProxySettings } from '../input/proxy-flags.ts'
import { diffFlags, runDiff } from './run-diff.ts'

const flags = { ...diffFlags, ...clusterFlags, ...proxyFlags } as const

export const command: CliCommand = defineCommand({
  usage: '(OLD NEW | --live NEW) [flags]',
  takesArguments: true,
  // An environment is a named set of manifests in kubewire.yaml, such as `staging`. `runDiff` selects the environments,
  // and calls the function below once for each, with that environment's settings applied to the flag values.
  handlesEnvFlag: true,
  flags,
  run: async (invocation) => {
    const { values, output } = invocation

    const settings = await readProxySettings(values, output)
    return runDiff(invocation, (before, after, environmentValues) => {
      if (lacksNeededNode(before.snapshot) || lacksNeededNode(after.snapshot))
        output.writeStderr('no Node among the objects: packets are traced on a node that has no endpoint\n')
      return diffProxy(before, after, { ...settings, clusterCidrs: environmentValues['cluster-cidr'] })
    })
  },
})

/**
 * Reports whether the input has no Node, although a Service's behaviour depends on the node (a node port, or
 * `internalTrafficPolicy: Local`).
 */
function lacksNeededNode({ nodes, services }: ClusterSnapshot): boolean {
  return (
    nodes.size === 0 &&
    [...services].some(
      ({ spec = {} }) =>
        spec.internalTrafficPolicy === 'Local' || spec.ports?.some(({ nodePort }) => nodePort !== undefined),
    )
  )
}
