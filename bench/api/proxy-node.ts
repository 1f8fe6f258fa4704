// A node for one proxy, which reaches the API server through a load balancer of its own.

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { RealApiServer } from '../../test/harness/api-server.ts'
import { startForwarder } from '../../test/harness/forwarder.ts'
import { createNetns } from '../../test/harness/netns.ts'
import type { RunningProgram } from '../../test/harness/process.ts'
import { withServiceAccount } from '../../test/harness/service-account.ts'
import { type Balancer, startBalancer } from './balancer.ts'

export interface ProxyNode {
  readonly name: string
  readonly balancer: Balancer
  /** Resolves when the rules are installed. */
  start(): Promise<RunningProgram>
  close(): Promise<void>
}

/** `account` is the directory with `token` and `ca.crt`. */
export async function createProxyNode(
  name: string,
  command: readonly string[],
  server: RealApiServer,
  account: string,
): Promise<ProxyNode> {
  const netns = await createNetns('proxy')
  await netns.addAddresses(['192.0.2.1'])
  const socketPath = join(account, `${name}.sock`)
  const balancer = await startBalancer(socketPath, server.socketPath)
  await startForwarder(netns, '192.0.2.1:6443', socketPath)
  const flags = ['--proxy-mode=nftables', '--hostname-override=edge-1', '--conntrack-max-per-core=0']
  const env = {
    KUBERNETES_SERVICE_HOST: '192.0.2.1',
    KUBERNETES_SERVICE_PORT: '6443',
    KUBECONFIG: undefined,
    HOME: account,
    NO_PROXY: '*',
  }
  const hasRules = async (): Promise<boolean> => {
    await sleep(250)
    return (await netns.run('nft', ['list', 'chains'])).stdout.includes('default/app-0/')
  }
  return {
    name,
    balancer,
    async start() {
      await netns.mustRun('nft', ['flush', 'ruleset'])
      const proxy = netns.start({ ...withServiceAccount(account, [...command, ...flags]), env })
      await proxy.waitUntil(hasRules, 90_000)
      return proxy
    },
    async close() {
      await netns.close()
      balancer.close()
    },
  }
}
