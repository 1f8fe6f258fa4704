// The last step of starting the demo. It is needed because the daemons report ready before the first proxy rules are in
// the kernel.

import { pollWithElapsedTime } from './checks/check.ts'
import type { DemoContext } from './context.ts'
import { DemoError } from './netns.ts'
import { demoNetwork } from './plan.ts'

const probeName = 'kubernetes.default.svc.cluster.local'

/**
 * Waits up to 15 s until a name resolves through the DNS Service's cluster IP, which needs both the DNS server and the
 * proxy rules.
 */
export async function waitForClusterDns(context: DemoContext): Promise<void> {
  const server = `@${demoNetwork.dnsServiceIp}`
  const answer = await pollWithElapsedTime(
    async () =>
      (await context.run('client', ['dig', '+short', '+time=1', '+tries=1', server, probeName])).stdout.trim(),
    (text) => /^[0-9.]+$/.test(text),
    15_000,
  )
  // `pollWithElapsedTime` returns `10.96.0.1 after 120 ms` on success, and `OUTPUT, still after 15020 ms` on a timeout.
  if (!/^[0-9.]+ after /.test(answer)) throw new DemoError(`no name resolves through ${server}: ${answer}`)
}
