// Runs child processes for the daemons, such as `iptables-restore`, with a timeout and an output limit. A non-zero exit
// code is returned, not thrown. An error is thrown if the program was not started or had to be killed.

import { type ChildProcess, type ChildProcessWithoutNullStreams, type SpawnOptions, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'

/** Options of `runCommand`. */
export interface CommandOptions {
  /** The standard input. An iterable is read lazily, as the pipe drains. If it throws, the program is killed. */
  readonly input?: string | Uint8Array | Iterable<string>
  /**
   * Delays the input until this promise resolves, so that the program can be started in advance. If the promise
   * rejects, the program is killed.
   */
  readonly inputAfter?: Promise<unknown>
  /** The program is killed after this time. Defaults to 30 seconds. */
  readonly timeoutMs?: number
  /** The limit for standard output and, separately, for standard error. Defaults to 64 MiB. */
  readonly maxOutputBytes?: number
  /** The complete environment of the program. Defaults to that of this process. */
  readonly env?: { readonly [name: string]: string | undefined }
  readonly cwd?: string
  readonly signal?: AbortSignal
  /**
   * If the program prints this line on standard output, `runCommand` resolves at once without waiting for it to exit.
   */
  readonly doneLine?: string
  /** Receives each line of standard output as it arrives. The output is then neither kept nor limited. */
  readonly onOutputLine?: (line: string) => void
}

type CommandInput = NonNullable<CommandOptions['input']>

/** The exit status and output of a program. */
export interface CommandResult {
  /** `undefined` if a signal terminated the program, or if `isDone` is set. */
  readonly exitCode: number | undefined
  readonly signal: string | undefined
  readonly stdout: string
  readonly stderr: string
  /** Set if the program printed `doneLine`. Its exit code is unknown in that case. */
  readonly isDone?: true
}

/** Thrown when a program could not be started, exceeded a limit or was cancelled. */
export class CommandError extends Error {
  override readonly name = 'CommandError'
  /** `MISSING` covers every failure to start, not only a missing program. `OUTPUT` means too much output. */
  readonly code: 'KIT_COMMAND_MISSING' | 'KIT_COMMAND_TIMEOUT' | 'KIT_COMMAND_OUTPUT' | 'KIT_COMMAND_ABORTED'
  readonly command: readonly string[]
  /** The program's standard error up to the failure. */
  readonly stderr: string
  readonly isRetryable: boolean
  constructor(code: CommandError['code'], message: string, command: readonly string[], stderr = '', cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.code = code
    this.command = command
    this.stderr = stderr
    this.isRetryable = code === 'KIT_COMMAND_TIMEOUT' || isResourceExhaustion(cause)
  }
}

/** Reports whether a Node error means that the system has run out of processes, memory or file descriptors. */
export function isResourceExhaustion(error: unknown): boolean {
  return ['EAGAIN', 'ENOMEM', 'EMFILE', 'ENFILE'].includes(errnoOf(error))
}

function errnoOf(cause: unknown): string {
  return cause instanceof Error && 'code' in cause ? String(cause.code) : ''
}

/**
 * Spawns a program. If it cannot be started, returns `undefined` and calls `onFailure`, possibly after returning. This
 * unifies the failure modes of Node's `spawn`, which throws some errors, emits others later, and omits the pipes when
 * it runs out of file descriptors.
 */
export function startProgram<O extends SpawnOptions>(
  program: string,
  args: readonly string[],
  options: O,
  onFailure: (error: CommandError) => void,
): (O['stdio'] extends 'pipe' ? ChildProcessWithoutNullStreams : ChildProcess) | undefined {
  const fail = (cause: unknown): void => {
    const message = `${program} could not be started: ${errnoOf(cause)}`
    onFailure(new CommandError('KIT_COMMAND_MISSING', message, [program, ...args], '', cause))
  }
  try {
    const child = spawn(program, args, options).on('error', fail)
    // Writing to a program that has exited causes EPIPE, which would crash this process without a listener.
    child.stdin?.on('error', () => {})
    return child.pid === undefined ? undefined : (child as ChildProcessWithoutNullStreams)
  } catch (cause) {
    fail(cause)
    return undefined
  }
}

/**
 * Runs `program` and resolves with its exit code and output. A non-zero exit code does not cause a rejection.
 *
 * @throws CommandError `KIT_COMMAND_MISSING`, `KIT_COMMAND_TIMEOUT`, `KIT_COMMAND_OUTPUT`, `KIT_COMMAND_ABORTED`
 * @throws The original error if `input` throws or `inputAfter` rejects
 * @example
 * const { exitCode, stderr } = await runCommand('iptables-restore', ['--test'], { input: text, timeoutMs: 10_000 })
 */
export function runCommand(
  program: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const { timeoutMs = 30_000, maxOutputBytes = 64 * 1024 * 1024, input = '', signal } = options
  const command = [program, ...args]
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(new CommandError('KIT_COMMAND_ABORTED', `${program} was not started`, command))
    const child = startProgram(program, args, { stdio: 'pipe', cwd: options.cwd, env: options.env }, reject)
    if (child === undefined) return
    // Why this function killed the program. It is thrown once the program has exited.
    let killError: CommandError | undefined
    const overflow = (): void => kill('KIT_COMMAND_OUTPUT', `wrote more than ${maxOutputBytes} bytes and was killed`)
    const stdout = options.onOutputLine
      ? passLines(child.stdout, options.onOutputLine)
      : collectOutput(child.stdout, maxOutputBytes, overflow)
    const stderr = collectOutput(child.stderr, maxOutputBytes, overflow)
    const kill: Kill = (code, reason) => {
      killError ??= new CommandError(code, `${program} ${reason}`, command, stderr.text())
      child.kill('SIGKILL')
    }
    const resultOf = (exitCode?: number, exitSignal?: string): CommandResult => ({
      exitCode,
      signal: exitSignal,
      stdout: stdout.text(),
      stderr: stderr.text(),
    })
    const cleanUp = killOnTimeoutOrAbort(kill, timeoutMs, signal)
    child.on('close', (exitCode, exitSignal) => {
      cleanUp()
      if (killError) reject(killError)
      else resolve(resultOf(exitCode ?? undefined, exitSignal ?? undefined))
    })
    // The time and output limits still apply after `doneLine`. They can kill the program, but no longer change the
    // result.
    if (options.doneLine !== undefined)
      watchForLine(child.stdout, options.doneLine, () => resolve({ ...resultOf(), isDone: true }))
    writeInput(child, input, options.inputAfter).catch((error: unknown) => {
      child.kill('SIGKILL')
      cleanUp()
      reject(error)
    })
  })
}

/** Kills the program, and records why. `reason` follows the program's name in the error message. */
type Kill = (code: CommandError['code'], reason: string) => void

/** Calls `kill` after `timeoutMs`, or when `signal` aborts. Returns a function that cancels both. */
function killOnTimeoutOrAbort(kill: Kill, timeoutMs: number, signal: AbortSignal | undefined): () => void {
  const abort = (): void => kill('KIT_COMMAND_ABORTED', 'was cancelled and killed')
  const timer = setTimeout(
    () => kill('KIT_COMMAND_TIMEOUT', `timed out after ${timeoutMs} ms and was killed`),
    timeoutMs,
  )
  signal?.addEventListener('abort', abort)
  return () => {
    clearTimeout(timer)
    signal?.removeEventListener('abort', abort)
  }
}

/** Writes the input once `after` has resolved, respecting backpressure, and then closes standard input. */
async function writeInput(
  { stdin }: ChildProcessWithoutNullStreams,
  input: CommandInput,
  after: Promise<unknown> | undefined,
): Promise<void> {
  if (after !== undefined) await after
  if (typeof input === 'string' || input instanceof Uint8Array) return void stdin.end(input)
  // While the pipe is full, the loop waits until it drains or closes. `resume` ends the current wait.
  let resume = (): void => {}
  stdin.on('drain', () => resume())
  stdin.on('close', () => resume())
  for (const piece of input) {
    if (stdin.destroyed) return
    if (!stdin.write(piece))
      await new Promise<void>((resolve) => {
        resume = resolve
      })
  }
  stdin.end()
}

/** Calls `onMatch` when the stream contains `line` as a whole line. UTF-8 is not decoded, so `line` must be ASCII. */
function watchForLine(stream: NodeJS.ReadableStream, line: string, onMatch: () => void): void {
  let partialLine = ''
  stream.on('data', (chunk: Buffer) => {
    const lines = (partialLine + chunk.toString('latin1')).split('\n')
    partialLine = lines.pop() ?? ''
    if (lines.includes(line)) onMatch()
  })
}

/** Passes each line on instead of keeping it, so `text` is always empty. */
function passLines(input: NodeJS.ReadableStream, onOutputLine: (line: string) => void): { text(): string } {
  createInterface({ input }).on('line', onOutputLine)
  return { text: () => '' }
}

/** Keeps the stream's output for `text`. A chunk that goes beyond `maxBytes` is dropped and triggers `overflow`. */
function collectOutput(stream: NodeJS.ReadableStream, maxBytes: number, overflow: () => void): { text(): string } {
  const chunks: Buffer[] = []
  let bytes = 0
  stream.on('data', (chunk: Buffer) => {
    bytes += chunk.length
    if (bytes > maxBytes) overflow()
    else chunks.push(chunk)
  })
  return { text: () => Buffer.concat(chunks).toString('utf8') }
}
