// Runs one of the *-inside.ts programs in a network namespace of its own.

import { bundleDaemon } from '../../test/harness/daemon.ts'
import { createNetns } from '../../test/harness/netns.ts'
import { imageCommand } from '../image-command.ts'

/** `peer`, `gateway` and `tcp` compare with Traefik, which TRAEFIK names or PATH holds; `start` measures starts under hard conditions. */
export async function measureInNamespace(
  what: 'peer' | 'start' | 'gateway' | 'tcp' | 'changes' | 'neighbour' | 'scrapes' | 'original',
  hosts: number,
  more: readonly string[] = [],
): Promise<unknown> {
  const netns = await createNetns('peer')
  try {
    await netns.addAddresses(['10.244.1.5'])
    const args = [
      await bundleDaemon(`bench/ingress/${what === 'start' ? 'peer' : what}-inside.ts`),
      what,
      String(hosts),
      JSON.stringify(imageCommand('ingress-ts')),
      process.env['TRAEFIK'] ?? 'traefik',
      ...more,
    ]
    return JSON.parse(await netns.mustRun(process.execPath, args, { timeoutMs: 1_800_000 }))
  } finally {
    await netns.close()
  }
}
