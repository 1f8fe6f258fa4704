// An operator's shell: kubectl, helm and curl, pointed at the test cluster and at nothing else.

import assert from 'node:assert/strict'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import type { V1Pod, V1PodList } from '@kubernetes/client-node'
import { run } from '../../tools/image/run.ts'
import type { Cluster } from './cluster/cluster.ts'
import { repository } from './programs.ts'
import { eventually } from './wait.ts'

export class Workstation {
  readonly cluster: Cluster
  /** The home and working directory, with links to `deploy` and `manifests`. */
  readonly directory: string
  /** Nothing is inherited that could select another cluster or an HTTP proxy. */
  readonly environment: NodeJS.ProcessEnv

  constructor(cluster: Cluster, directory: string) {
    this.cluster = cluster
    this.directory = directory
    this.environment = { PATH: process.env['PATH'], HOME: directory, KUBECONFIG: cluster.kubeconfig }
    symlinkSync(join(repository, 'deploy'), join(directory, 'deploy'))
    symlinkSync(join(import.meta.dirname, 'manifests'), join(directory, 'manifests'))
  }

  /** Runs a bash script outside the cluster. It stops at the first failure. */
  async sh(script: string, input = ''): Promise<string> {
    const options = { cwd: this.directory, env: this.environment, input, timeoutMs: 600_000 }
    const output = await run([...this.cluster.outside, 'bash', '--norc', '-euo', 'pipefail', '-c', script], options)
    return output.trim()
  }

  onNode(node: string, script: string): Promise<string> {
    return run([...this.cluster.onNode(node), 'bash', '--norc', '-euc', script])
  }

  /** `kubectl get WORDS`, parsed. */
  async get<T>(words: string): Promise<T> {
    return JSON.parse(await this.sh(`kubectl get ${words} -o json`)) as T
  }

  /**
   * Waits until the selected Pods are all Ready on this image, with none terminating. `kubectl rollout status` is not
   * enough: without a readiness probe it succeeds while containers crash.
   */
  async settledPods(selection: string, image: string): Promise<readonly V1Pod[]> {
    const pods = await eventually(async () => {
      const { items } = await this.get<V1PodList>(`pods ${selection}`)
      assert.ok(items.length > 0, `no Pod matches ${selection}`)
      for (const { metadata, spec, status } of items) {
        assert.equal(spec?.containers[0]?.image, image)
        assert.ok(
          status?.containerStatuses?.[0]?.ready && !metadata?.deletionTimestamp,
          `${metadata?.name} is not Ready`,
        )
      }
      return items
    })
    for (const { metadata, status } of pods)
      assert.equal(status?.containerStatuses?.[0]?.restartCount, 0, `${metadata?.name} restarted`)
    return pods
  }

  /** One for each IP family. */
  async nodeAddresses(node: string): Promise<readonly string[]> {
    const path = '{.status.addresses[?(@.type=="InternalIP")].address}'
    return (await this.sh(`kubectl get node ${node} -o jsonpath='${path}'`)).split(' ')
  }
}
