// Keeps a child process running and feeds it one input at a time through a pipe. It is used for `iptables-restore` and
// `nft --interactive`, because forking a daemon of a few hundred megabytes takes as long as all other work for an
// endpoint change.
//
// To detect when an input has been processed, a `probeLine` is written after it, which the program answers by printing
// `doneLine`. The process is started on demand, and replaced if it exits.

import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { CommandError, type CommandResult } from '@kubewire/daemon-kit'
import { startProgram } from '@kubewire/daemon-kit/internal'

/** The program's output and status for one input. The inherited `isDone` is true if it printed `doneLine`. */
export interface FeedResult extends CommandResult {
  /**
   * The number of lines that the process had read before this input. Subtract it from line numbers in its error
   * messages.
   */
  readonly linesBefore: number
}

/** A long-lived child process that is started on demand. */
export interface PersistentProcess {
  /**
   * Writes one input and waits until the program has processed it. Calls must not overlap. If the result lacks
   * `isDone`, the process has exited or was killed, and the next call starts a new one.
   *
   * @throws CommandError `KIT_COMMAND_MISSING`, `KIT_COMMAND_TIMEOUT`
   */
  feed(text: string): Promise<FeedResult>
  /**
   * Reports whether the program prints `doneLine` within `limitMs` while its input is still open. A program that
   * buffers its output until it exits cannot be used.
   */
  printsDoneLine(limitMs: number): Promise<boolean>
}

/** How the end of an input is detected, and the limits of one process. */
export interface PersistentProcessOptions {
  /** The line that the program prints on standard output once it has processed all preceding input. */
  readonly doneLine: string
  /** The input line that makes the program print `doneLine`. The default is `doneLine` itself. */
  readonly probeLine?: string
  readonly timeoutMs: number
  /** The number of inputs after which the process is replaced, to bound its memory leaks. The default is 1,000. */
  readonly maxInputs?: number
}

/** How an input ended: the program printed `doneLine`, or it exited with this status. */
type InputOutcome = 'done' | Pick<CommandResult, 'exitCode' | 'signal'>

interface RunningProcess {
  readonly child: ChildProcessWithoutNullStreams
  /** The number of inputs that this process has received. */
  inputCount: number
  /** The number of lines in those inputs. */
  lineCount: number
  /** The output for the current input. */
  output: { stdout: string; stderr: string }
  /** Settles the pending `feed` call. Undefined while the process is idle. */
  settle: ((outcome: InputOutcome) => void) | undefined
}

/** Creates the wrapper. No process is started before the first input. */
export function createPersistentProcess(
  program: string,
  args: readonly string[],
  { doneLine, probeLine = doneLine, timeoutMs, maxInputs = 1000 }: PersistentProcessOptions,
): PersistentProcess {
  let running: RunningProcess | undefined
  const start = (onFailure: (error: CommandError) => void): RunningProcess | undefined => {
    const child = startProgram(program, args, { stdio: 'pipe' }, onFailure)
    if (child === undefined) return undefined
    const started = trackProcess(child, doneLine)
    // If the process exits while idle, forget it, so that the next input starts a new one.
    started.child.on('exit', () => {
      if (running === started && started.settle === undefined) running = undefined
    })
    return started
  }
  // Marks the process as idle after an input. It is retired if it has exited or has handled `maxInputs` inputs.
  const endInput = (current: RunningProcess, outcome: InputOutcome): void => {
    current.settle = undefined
    setKeepsAlive(current.child, false)
    if (outcome !== 'done' || current.inputCount >= maxInputs) running = undefined
    // Closing its input makes a retired process exit.
    if (running === undefined) current.child.stdin.end()
  }
  const feed = (text: string, limitMs: number): Promise<FeedResult> =>
    new Promise((resolve, reject) => {
      const current = running ?? start(reject)
      // If the process could not be started, `start` passes the error to `reject`.
      if (current === undefined) return
      running = current
      const linesBefore = current.lineCount
      const input = `${text}${probeLine}\n`
      beginInput(current, input)
      let timeoutError: CommandError | undefined
      const timer = setTimeout(() => {
        timeoutError = new CommandError('KIT_COMMAND_TIMEOUT', `${program} was killed after ${limitMs} ms`, [program])
        current.child.kill('SIGKILL')
      }, limitMs)
      current.settle = (outcome) => {
        clearTimeout(timer)
        endInput(current, outcome)
        if (timeoutError !== undefined) return reject(timeoutError)
        const status = outcome === 'done' ? { exitCode: undefined, signal: undefined, isDone: true as const } : outcome
        resolve({ ...current.output, ...status, linesBefore })
      }
      current.child.stdin.write(input)
    })
  return {
    feed: (text) => feed(text, timeoutMs),
    printsDoneLine: (limitMs) =>
      feed('', limitMs).then(
        ({ isDone }) => isDone === true,
        () => false,
      ),
  }
}

/** Counts an input that is about to be written, and discards the output for the previous one. */
function beginInput(current: RunningProcess, input: string): void {
  current.inputCount += 1
  current.lineCount += countLines(input)
  current.output = { stdout: '', stderr: '' }
  setKeepsAlive(current.child, true)
}

// The number of characters kept per stream: the end of stdout, where `doneLine` appears, and the start of stderr.
const maxOutputChars = 65_536

/** Collects the output of a process, and settles the pending input when `doneLine` appears or the process exits. */
function trackProcess(child: ChildProcessWithoutNullStreams, doneLine: string): RunningProcess {
  const current: RunningProcess = {
    child,
    inputCount: 0,
    lineCount: 0,
    output: { stdout: '', stderr: '' },
    settle: undefined,
  }
  child.stdout.on('data', (chunk: Buffer) => {
    const { output } = current
    output.stdout = (output.stdout + chunk.toString('latin1')).slice(-maxOutputChars)
    if (`\n${output.stdout}`.endsWith(`\n${doneLine}\n`)) current.settle?.('done')
  })
  child.stderr.on('data', (chunk: Buffer) => {
    current.output.stderr = (current.output.stderr + chunk.toString('utf8')).slice(0, maxOutputChars)
  })
  child.on('close', (exitCode, signal) => {
    current.settle?.({ exitCode: exitCode ?? undefined, signal: signal ?? undefined })
  })
  return current
}

// References or unreferences the child and its pipes, so that it keeps the event loop alive only while a call is
// pending.
function setKeepsAlive(child: ChildProcessWithoutNullStreams, keepsAlive: boolean): void {
  const method = keepsAlive ? 'ref' : 'unref'
  child[method]()
  for (const stream of [child.stdin, child.stdout, child.stderr])
    if (!stream.destroyed) (stream as unknown as NodeJS.RefCounted)[method]?.()
}

function countLines(text: string): number {
  let count = 0
  for (let index = text.indexOf('\n'); index >= 0; index = text.indexOf('\n', index + 1)) count += 1
  return count
}
