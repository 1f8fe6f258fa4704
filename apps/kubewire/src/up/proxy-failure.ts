// Improves the error message when the demo cluster of `kubewire up` fails to start. If kube-proxy-ts cannot install its
// rules, the only symptom is that the DNS Service is unreachable, so the proxy's log is searched for the real cause.

import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DemoError } from './netns.ts'

/**
 * Returns the match or target that iptables could not load. The pattern covers the messages of both its legacy and nft
 * variants.
 */
function missingExtension(log: string): string | undefined {
  const [, legacyName, nftName] =
    /Couldn't load (?:match|target) \W{1,2}(\w+)|Extension (\w+) (?:revision \d+|is) not supported/.exec(log) ?? []
  return legacyName ?? nftName
}

/**
 * Returns the error with the cause found in the log, if any, and the path of a copy of the log that survives the demo's
 * cleanup. If the log is empty or unreadable, the error is returned unchanged.
 */
export async function withProxyLog(error: DemoError, logPath: string): Promise<DemoError> {
  const log = await readFile(logPath, 'utf8').catch(() => '')
  if (log === '') return error
  const copy = join(await mkdtemp(join(tmpdir(), 'kubewire-log-')), 'kube-proxy-ts.log')
  await writeFile(copy, log)
  const extension = missingExtension(log)
  const cause =
    extension === undefined
      ? error.message
      : `kube-proxy-ts cannot write its rules, because iptables lacks the extension "${extension}". Load its kernel module (modprobe xt_${extension}), or use a kernel that has it.`
  return new DemoError(`${cause}\nThe log of kube-proxy-ts is kept in ${copy}`, { cause: error })
}
