// Watches for the changes that the proxy cannot apply while it runs: to the Node's addresses and to the configuration
// file. The process exits on such a change, and its supervisor restarts it.

import { type NodeStateAtStartup, nodeRestartMessages, nodeRestartReason } from '@kubewire/iptables-gen/internal'
import { objectKey } from '@kubewire/kube-model'
import { watchConfig } from '../config/watch-config.ts'
import type { ProxyContext } from '../proxy-context.ts'
import { findRestartObstacles } from './restart-obstacles.ts'

/**
 * Exits the process when the Node is deleted, or its addresses no longer match `baseline`, the values at startup. Its
 * pod CIDRs are compared too if `detectLocalMode` is `NodeCIDR`.
 */
export function exitOnNodeChange(
  { options, nodeInformer, nodeName }: ProxyContext,
  baseline: NodeStateAtStartup,
): void {
  const usesPodCidrs = options.configuration.detectLocalMode === 'NodeCIDR'
  const check = (): void => {
    const reason = nodeRestartReason(
      baseline,
      nodeInformer.store.getByKey(objectKey(undefined, nodeName)),
      usesPodCidrs,
    )
    if (reason !== undefined)
      options.exitWithError(`Node ${nodeName} ${nodeRestartMessages[reason]}; the proxy has to be restarted`)
  }
  nodeInformer.changes$.subscribe(check)
  // The Node may have changed between the reading of `baseline` and this subscription.
  check()
}

/**
 * Exits the process when its configuration file is rewritten in place. The process keeps running if it might not start
 * again with the new file, for example because the file is invalid. It also keeps running after an update of a
 * ConfigMap volume, which reaches all nodes at once. A metric shows whether the file differs from the one in use.
 */
export function exitOnConfigFileChange({ options, metrics, nodeInformer, nodeName }: ProxyContext): void {
  if (options.configFile === undefined) return
  const subscription = watchConfig({
    file: options.configFile,
    findRestartBlockers: (text) =>
      findRestartObstacles(text, options, nodeInformer.store.getByKey(objectKey(undefined, nodeName))),
    onRestartPending: (isPending) => metrics.restartPending.set(Number(isPending)),
    restart: options.exitWithError,
    log: options.log,
  })
  options.shutdown.defer('configuration file', () => subscription.unsubscribe())
}
