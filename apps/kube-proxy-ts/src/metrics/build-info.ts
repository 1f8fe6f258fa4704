// Exports `kubernetes_build_info` with the API server's version. Alerts compare the versions of a cluster's components
// by this metric, and one image of this program serves many versions of Kubernetes.

import type { Log, Metrics } from '@kubewire/daemon-kit'
import type { Cluster } from '@kubewire/informer'
import { messageOf } from '@kubewire/kube-model/internal'
import { isObject, textAt } from '@kubewire/kube-model/internal/api'

const help =
  "[BETA] A metric with a constant '1' value labeled by major, minor, git version, git commit, git tree state, build date, Go version, and compiler from which Kubernetes was built, and platform on which it is running."

const unknownLabels = {
  build_date: '',
  compiler: 'node',
  git_commit: '',
  git_tree_state: '',
  git_version: '',
  go_version: '',
  major: '',
  minor: '',
  platform: 'linux',
}

/**
 * Registers the metric, which has no series until the version is known. Returns a function that reads the version
 * again, in the background. After a failure, the previous version stays.
 */
export function registerBuildInfo(
  metrics: Metrics,
  cluster: Pick<Cluster, 'request'>,
  log: Pick<Log, 'debug'>,
): () => void {
  const gauge = metrics.gauge({ name: 'kubernetes_build_info', help, labelNames: Object.keys(unknownLabels) })
  let latestRead = 0
  const read = async (): Promise<void> => {
    const thisRead = ++latestRead
    const reply = await cluster.request<unknown>({ method: 'GET', path: '/version' })
    const gitVersion = isObject(reply) ? textAt(reply, 'gitVersion') : ''
    const [, major, minor] = /^v(\d+)\.(\d+)/.exec(gitVersion) ?? []
    if (major === undefined || minor === undefined || thisRead !== latestRead) return
    gauge.reset()
    gauge.set({ ...unknownLabels, git_version: gitVersion, major, minor }, 1)
  }
  return () =>
    void read().catch((error) => log.debug("Failed to read the API server's version", { err: messageOf(error) }))
}
