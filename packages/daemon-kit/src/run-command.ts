// Runs a program with standard input, a time limit and an output limit. An exit code is a value, not an error:
// only a program that could not run, or had to be stopped, throws.

import { type ChildProcess, type ChildProcessWithoutNullStreams, type SpawnOptions, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'

/** How a program is run. */
export interface CommandOptions {
  /** Of pieces each is asked for when the program has room for it. One that throws stops the program. */
  readonly input?: string | Uint8Array | Iterable<string>
  /** The input comes no sooner than this: a program may start before its turn. When it rejects the program is stopped. */
  readonly inputAfter?: Promise<unknown>
  /** Default 30 000 ms; then the program is killed. */
  readonly timeoutMs?: number
  /** Limit of standard output and standard error each; default 64 MiB. */
  readonly maxOutputBytes?: number
  /** The whole environment; default: that of this process. */
  readonly env?: { readonly [name: string]: string | undefined }
  readonly cwd?: string
  readonly signal?: AbortSignal
  /** A line of standard output that says the work is done: then nobody waits for what the program does until its end. */
  readonly doneLine?: string
  /** Receives each line of standard output as it arrives. The output is then neither kept nor limited. */
  readonly onOutputLine?: (line: string) => void
}

type CommandInput = NonNullable<CommandOptions['input']>

/** What a program did. */
export interface CommandResult {
  /** `undefined` when a signal ended it. */
  readonly exitCode: number | undefined
  readonly signal: string | undefined
  readonly stdout: string
  readonly stderr: string
  /** It wrote the `doneLine`; its exit code is not known then. */
  readonly isDone?: true
}

/** A program could not be started, or was killed at a limit. */
export class CommandError extends Error {
  override readonly name = 'CommandError'
  readonly code: 'KIT_COMMAND_MISSING' | 'KIT_COMMAND_TIMEOUT' | 'KIT_COMMAND_OUTPUT' | 'KIT_COMMAND_ABORTED'
  readonly command: readonly string[]
  /** What it had written until then. */
  readonly stderr: string
  readonly isRetryable: boolean
  constructor(code: CommandError['code'], message: string, command: readonly string[], stderr = '', cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.code = code
    this.command = command
    this.stderr = stderr
    this.isRetryable = code === 'KIT_COMMAND_TIMEOUT' || isShortage(cause)
  }
}

/** Whether an error of Node says that the machine is out of processes, memory or descriptors. */
export function isShortage(error: unknown): boolean {
  return ['EAGAIN', 'ENOMEM', 'EMFILE', 'ENFILE'].includes(errnoOf(error))
}

function errnoOf(cause: unknown): string {
  return cause instanceof Error && 'code' in cause ? String(cause.code) : ''
}

/**
 * Starts a program. If that fails it returns nothing, and `onFailure` gets the reason. Node itself throws some failures,
 * emits others later, and leaves out the pipes when it has no descriptors.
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
    // A program that exits early closes its end: without a listener the EPIPE would end this process.
    child.stdin?.on('error', () => {})
    return child.pid === undefined ? undefined : (child as ChildProcessWithoutNullStreams)
  } catch (cause) {
    fail(cause)
    return undefined
  }
}

/**
 * Runs `program` to its end.
 *
 * @throws CommandError `KIT_COMMAND_MISSING`, `KIT_COMMAND_TIMEOUT`, `KIT_COMMAND_OUTPUT`, `KIT_COMMAND_ABORTED`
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
    let stopped: CommandError | undefined
    const stop = (code: CommandError['code'], why: string): void => {
      stopped ??= new CommandError(code, `${program} ${why}`, command, stderr.text())
      child.kill('SIGKILL')
    }
    const overflow = (): void => stop('KIT_COMMAND_OUTPUT', `wrote more than ${maxOutputBytes} bytes and was killed`)
    const resultOf = (exitCode?: number, bySignal?: string): CommandResult => ({
      exitCode,
      signal: bySignal,
      stdout: stdout.text(),
      stderr: stderr.text(),
    })
    const stdout = options.onOutputLine
      ? passLines(child.stdout, options.onOutputLine)
      : collect(child.stdout, maxOutputBytes, overflow)
    const stderr = collect(child.stderr, maxOutputBytes, overflow)
    const abort = (): void => stop('KIT_COMMAND_ABORTED', 'was cancelled and killed')
    const timer = setTimeout(
      () => stop('KIT_COMMAND_TIMEOUT', `timed out after ${timeoutMs} ms and was killed`),
      timeoutMs,
    )
    signal?.addEventListener('abort', abort)
    const end = (settle: () => void): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', abort)
      settle()
    }
    child.on('close', (exitCode, bySignal) =>
      end(() => {
        if (stopped) return reject(stopped)
        resolve(resultOf(exitCode ?? undefined, bySignal ?? undefined))
      }),
    )
    // The limits still hold for what is left to do; a promise that is settled stays as it is.
    if (options.doneLine !== undefined)
      onLine(child.stdout, options.doneLine, () => resolve({ ...resultOf(), isDone: true }))
    writeInput(child, input, options.inputAfter).catch((error: unknown) => {
      child.kill('SIGKILL')
      end(() => reject(error))
    })
  })
}

async function writeInput(
  { stdin }: ChildProcessWithoutNullStreams,
  input: CommandInput,
  after: Promise<unknown> | undefined,
): Promise<void> {
  if (after !== undefined) await after
  if (typeof input === 'string' || input instanceof Uint8Array) return void stdin.end(input)
  let wake = (): void => {}
  const wakeUp = (): void => wake()
  stdin.on('drain', wakeUp)
  stdin.on('close', wakeUp)
  for (const piece of input) {
    if (stdin.destroyed) return
    if (!stdin.write(piece))
      await new Promise<void>((resolve) => {
        wake = resolve
      })
  }
  stdin.end()
}

function onLine(stream: NodeJS.ReadableStream, line: string, tell: () => void): void {
  let rest = ''
  stream.on('data', (chunk: Buffer) => {
    const lines = (rest + chunk.toString('latin1')).split('\n')
    rest = lines.pop() ?? ''
    if (lines.includes(line)) tell()
  })
}

function passLines(input: NodeJS.ReadableStream, take: (line: string) => void): { text(): string } {
  createInterface({ input }).on('line', take)
  return { text: () => '' }
}

function collect(stream: NodeJS.ReadableStream, maxBytes: number, overflow: () => void): { text(): string } {
  const chunks: Buffer[] = []
  let bytes = 0
  stream.on('data', (chunk: Buffer) => {
    bytes += chunk.length
    if (bytes > maxBytes) overflow()
    else chunks.push(chunk)
  })
  return { text: () => Buffer.concat(chunks).toString('utf8') }
}
