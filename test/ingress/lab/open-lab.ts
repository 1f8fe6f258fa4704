// Starts a lab in a network namespace of its own, and runs its scenarios from outside.

import { bundleDaemon, startDaemon } from '../../harness/daemon.ts'
import { createNetns } from '../../harness/netns.ts'
import { addresses } from './addresses.ts'

/** The controller inherits `env`. */
export async function openLab(label: string, flags: readonly string[] = [], env: Record<string, string> = {}) {
  const netns = await createNetns(label, {
    'resolv.conf': 'nameserver 127.0.0.1\nsearch ingress.svc.cluster.local svc.cluster.local\noptions ndots:5\n',
  })
  await netns.addAddresses(Object.values(addresses))
  const args = [await bundleDaemon('ingress-ts'), ...flags]
  const child = await startDaemon({ daemon: 'test/ingress/lab/lab-child.ts', netns, args, env })
  let onAnswer = (_line: string) => {}
  child.onLine((line) => line.startsWith('{') && onAnswer(line))
  return {
    /** The result of a scenario; rejects if one of its assertions fails. */
    run: async (name: string, argument?: unknown) => {
      const answer = new Promise<string>((resolve) => {
        onAnswer = resolve
      })
      child.write(`${JSON.stringify([name, argument])}\n`)
      const ended = child.ended.then(() => JSON.stringify({ error: child.output().slice(-6000) }))
      const { result, error } = JSON.parse(await Promise.race([answer, ended]))
      if (error !== undefined) throw new Error(error)
      return result
    },
    close: async () => {
      child.write('["close"]\n')
      await Promise.race([
        child.ended,
        new Promise((resolve) => AbortSignal.timeout(15_000).addEventListener('abort', resolve)),
      ])
      await netns.close()
    },
  }
}
