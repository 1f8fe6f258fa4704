// What the proxy cannot follow while it runs. It ends instead, and its supervisor starts it anew.

import { type NodeBasis, nodeFault, nodeFaultMessages } from '@kubewire/iptables-gen/internal'
import { objectKey } from '@kubewire/kube-model'
import type { Shared } from '../shared.ts'
import { restartObstacles } from './restart-obstacles.ts'
import { watchConfig } from './watch-config.ts'

/** Ends the process when the Node goes, or no longer has the addresses that the proxy was set up from. */
export function watchNodeFaults({ options, nodeInformer, nodeName }: Shared, basis: NodeBasis): void {
  const usesPodCidrs = options.configuration.detectLocalMode === 'NodeCIDR'
  const check = (): void => {
    const fault = nodeFault(basis, nodeInformer.store.getByKey(objectKey(undefined, nodeName)), usesPodCidrs)
    if (fault !== undefined) options.fail(`Node ${nodeName} ${nodeFaultMessages[fault]}; the proxy has to be restarted`)
  }
  nodeInformer.changes$.subscribe(check)
  // What happened between the waiting for the node and the subscription.
  check()
}

/** Ends the process when its configuration file is rewritten, unless the next start would fail. */
export function followConfigFile({ options, metrics, nodeInformer, nodeName }: Shared): void {
  if (options.configFile === undefined) return
  const subscription = watchConfig({
    file: options.configFile,
    obstaclesTo: (text) => restartObstacles(text, options, nodeInformer.store.getByKey(objectKey(undefined, nodeName))),
    onPending: (isPending) => metrics.restartPending.set(Number(isPending)),
    restart: options.fail,
    log: options.log,
  })
  options.shutdown.defer('configuration file', () => subscription.unsubscribe())
}
