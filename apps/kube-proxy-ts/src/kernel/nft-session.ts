// A long-lived `nft --interactive` process, which nft.ts uses for small changes to sets and maps. Starting nft, and
// waiting for it to exit after a deletion, takes many times longer than such a transaction itself.

import { createPersistentProcess } from './persistent-process.ts'

/**
 * Loads a transaction, and resolves to whether that succeeded. If not, the caller must use `nft -f`, which also reports
 * any error.
 */
export type NftSession = (text: string) => Promise<boolean>

/**
 * A harmless command that is sent after each transaction. Its output, `doneLine`, shows that nft has finished the
 * transaction.
 */
const probeLine = 'describe tcp dport'
const doneLine = 'payload expression, datatype inet_service (internet network service) (basetype integer), 16 bits'
// A transaction and the probe must fit in one atomic pipe write (PIPE_BUF, 4096 bytes), so that nft never reads half a
// transaction if this process dies.
const maxTransactionLength = 4000

/** Reports whether a transaction is short enough for the session, and changes only sets and maps. */
export function canLoadInSession(text: string): boolean {
  return text.length <= maxTransactionLength && /^(?:(?:add (?:set|map|element)|delete element) .*\n)+$/.test(text)
}

/**
 * Starts nft. The session resolves to false until nft has answered an initial `probeLine`, which a build without
 * interactive mode never does. Pass it only transactions that `canLoadInSession` accepts, one at a time.
 */
export function startNftSession(program: string): NftSession {
  // Merge stderr into stdout, so that errors arrive before `doneLine`. Without a home directory, nft writes no history
  // file.
  const script = 'HOME=/dev/null exec "$0" --interactive 2>&1'
  const nft = createPersistentProcess('sh', ['-c', script, program], { probeLine, doneLine, timeoutMs: 60_000 })
  const run = (line: string): Promise<boolean> =>
    nft.feed(line).then(
      // nft prints nothing for a successful transaction, so any other output is an error.
      ({ stdout }) => stdout === `${doneLine}\n`,
      () => false,
    )
  let isUsable = false
  void run('').then((hasAnswered) => {
    isUsable = hasAnswered
  })
  // Join the commands, because interactive mode treats each line as one transaction.
  return async (text) => isUsable && run(`${text.trimEnd().replaceAll('\n', '; ')}\n`)
}
