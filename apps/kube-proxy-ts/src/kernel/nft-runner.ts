// Runs one `nft` command for nft.ts, and switches to the program `nft-fallback` if `nft` crashes.
//
// Sets written by nft 1.1.2 or later crash every older nft that reads them, in any table. The proxy's container image
// therefore has two versions. `nft` is an old one, so that its sets cannot crash the host's own nft. `nft-fallback` is
// a new one, for nodes on which another program has already written such sets. The crash happens before anything is
// written, so the command can safely be repeated.

import { CommandError, type CommandOptions, type CommandResult, runCommand } from '@kubewire/daemon-kit'

/** Thrown when an nft command fails or cannot be started. */
export class NftError extends Error {
  override readonly name = 'NftError'
  readonly code: 'IPT_NFT' | 'IPT_NFT_MISSING'
  readonly exitCode: number | undefined
  constructor(code: NftError['code'], message: string, exitCode?: number, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.code = code
    this.exitCode = exitCode
  }
}

/** The newer nft, which takes over if `nft` crashes. */
export const fallbackProgram = 'nft-fallback'

/** Returns a function that runs `nft`, and switches to `nft-fallback` for good once `nft` has crashed. */
export function createFallbackRunner(
  onFallback: (crashMessage: string) => void,
): (args: readonly string[], options: CommandOptions) => Promise<CommandResult> {
  let program = 'nft'
  return async (args, options) => {
    const triedProgram = program
    const result = await runProgram(triedProgram, args, options)
    if (result.signal === undefined) return result
    const killedMessage = `${triedProgram} ${args.join(' ')} was killed by ${result.signal}`
    if (result.signal !== 'SIGSEGV' || triedProgram === fallbackProgram)
      throw new NftError('IPT_NFT', killedMessage, undefined, result.signal)
    const crashMessage = `${killedMessage}, probably on a set written by a newer nft`
    const fallbackResult = await runProgram(fallbackProgram, args, options).catch((error: NftError) => {
      throw error.code === 'IPT_NFT_MISSING'
        ? new NftError('IPT_NFT', `${crashMessage}; upgrade nft to 1.1.2 or later`)
        : error
    })
    if (program !== fallbackProgram) onFallback(crashMessage)
    program = fallbackProgram
    return fallbackResult
  }
}

async function runProgram(program: string, args: readonly string[], options: CommandOptions): Promise<CommandResult> {
  try {
    return await runCommand(program, args, { ...options, timeoutMs: 5 * 60_000, maxOutputBytes: 512 * 1024 * 1024 })
  } catch (cause) {
    const isProgramMissing = cause instanceof CommandError && cause.code === 'KIT_COMMAND_MISSING' && !cause.isRetryable
    throw new NftError(
      isProgramMissing ? 'IPT_NFT_MISSING' : 'IPT_NFT',
      cause instanceof Error ? cause.message : String(cause),
      undefined,
      cause,
    )
  }
}
