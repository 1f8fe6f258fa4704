// Starts a helper process for the demo cluster of `kubewire up`, usually in one of its network namespaces. A helper is
// kubewire itself, run with a hidden command such as `__relay` (see helper-process.ts).

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { DemoError, inNetworkNamespace, splitCommand } from './netns.ts'

/** A helper process that communicates in lines over its standard input and output. */
export interface HelperProcess {
  /** Sends a line and waits for the reply. */
  sendAndReadLine(line: string): Promise<string>
  /** Waits for the next line of output, without sending anything. */
  readLine(): Promise<string>
  /** Closes standard input, which tells the helper to exit, and waits. Kills it if it still runs after 2 seconds. */
  close(): Promise<void>
}

/** Starts kubewire with the given arguments in a network namespace, or on the host if `namespace` is undefined. */
export function startHelperProcess(namespace: string | undefined, helperArgs: readonly string[]): HelperProcess {
  const command = [process.execPath, process.argv[1] ?? '', ...helperArgs] as const
  const [program, args] = splitCommand(namespace === undefined ? command : inNetworkNamespace(namespace, ...command))
  const child = spawn(program, args, { stdio: 'pipe' })
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const stderrTail = collectStderr(child)
  const readLine = async (): Promise<string> => {
    const line = await lines.next()
    if (line.done !== true) return line.value
    throw new DemoError(`the demo's ${helperArgs[0]} process exited: ${stderrTail() || 'no output'}`)
  }
  const exited = new Promise<void>((resolve) => child.once('close', () => resolve()))
  // A write to a helper that has exited fails. Ignore that, because `readLine` reports the exit.
  child.stdin.on('error', () => {})
  return {
    readLine,
    sendAndReadLine: (line) => {
      child.stdin.write(`${line}\n`)
      return readLine()
    },
    close: async () => {
      child.stdin.end()
      const timer = setTimeout(() => child.kill('SIGKILL'), 2000)
      await exited
      clearTimeout(timer)
    },
  }
}

/** Returns a function that gives the last 2000 characters of the child's standard error, and any spawn error. */
function collectStderr(child: ChildProcessWithoutNullStreams): () => string {
  let text = ''
  child.on('error', (error) => {
    text += error.message
  })
  child.stderr.on('data', (chunk: Buffer) => {
    text = (text + chunk.toString()).slice(-2000)
  })
  return () => text.trim()
}
