// Reloads and sessions during everyday edits, and the CPU time of route data. The lab of the ingress tests does the work.

import { bundleDaemon } from '../../test/harness/daemon.ts'
import { mustRun } from '../../test/harness/process.ts'
import { bundleRelease } from '../../test/ingress/bundle-release.ts'
import { chartDefaults } from '../../test/ingress/chart-defaults.ts'
import { addresses } from '../../test/ingress/lab/addresses.ts'

/** `sessions` runs the chart's defaults under a memory limit in MiB, and keeps its sessions for five minutes. `cpu` needs wrk and the repository's history. `idle` holds 10,000 sessions. */
export async function measureDeployments(what: 'sessions' | 'cpu' | 'idle', limitMiB: number): Promise<unknown> {
  const local = Object.values(addresses).map((address) => `ip address add ${address} dev lo`)
  const command = [
    ...[
      process.execPath,
      await bundleDaemon(
        what === 'idle' ? 'test/ingress/lab/idle-sessions-child.ts' : 'test/ingress/lab/deployments-child.ts',
      ),
      what,
      await bundleDaemon('ingress-ts'),
    ],
    ...(what === 'cpu' ? [await bundleRelease('5ae877ea')] : []),
    ...(what === 'sessions' ? [String(limitMiB), JSON.stringify(await chartDefaults())] : []),
  ]
  // `ip netns exec` would hide the cgroups.
  const args = ['--net', 'sh', '-ec', ['ip link set lo up', ...local, 'exec "$@"'].join(';'), 'sh', ...command]
  return JSON.parse(await mustRun({ program: 'unshare', args, timeoutMs: 1_800_000 }))
}
