// The streams that commands write to. Results go to standard output, and everything else to standard error. Colours are
// used only on a terminal, and not if NO_COLOR is set.

import { escapeLine } from '@kubewire/kube-model'
import { readStream } from '../read-stream.ts'
import { createProgressLine } from './progress.ts'

/** A command's standard streams. Tests pass their own implementation. */
export interface Output {
  /** Writes the command's result to standard output. */
  writeStdout(text: string): void
  /** Writes problems and hints to standard error. */
  writeStderr(text: string): void
  /**
   * Shows the current step on a temporary line, on a terminal only. Without `showsAtOnce`, nothing appears in the
   * command's first second.
   */
  showProgress?(text: string, showsAtOnce?: boolean): void
  readStdin(): Promise<string>
  /** Whether standard error may be coloured. */
  readonly hasColour: boolean
  /** Whether `-v` was given, which lists every assumption and skipped file. */
  readonly isVerbose?: boolean
}

/** Returns an `Output` for the standard streams of this process. */
export function createProcessOutput(): Output {
  const line = createProgressLine({
    isTerminal: process.stderr.isTTY === true,
    write: (text) => void process.stderr.write(text),
    nowMs: () => performance.now(),
  })
  const write = (stream: NodeJS.WriteStream, text: string): void => {
    line.clear()
    stream.write(text)
  }
  return {
    writeStdout: (text) => write(process.stdout, text),
    writeStderr: (text) => write(process.stderr, text),
    showProgress: line.show,
    readStdin: () => readStream(process.stdin, 'standard input'),
    hasColour: process.stderr.isTTY === true && (process.env['NO_COLOR'] ?? '') === '',
  }
}

/** Writes lines to standard error, escaping control characters because the lines may contain text from the input. */
export function writeStderrLines(output: Output, lines: readonly string[]): void {
  for (const line of lines) output.writeStderr(`${escapeLine(line)}\n`)
}
