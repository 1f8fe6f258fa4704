// Runs the short-lived nginx commands: `nginx -t`, which tests a configuration for nginx-process.ts, and `nginx -v`,
// which the controller runs at startup.

import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { CommandError, type Log, runCommand } from '@kubewire/daemon-kit'
import { startProgram } from '@kubewire/daemon-kit/internal'

/** Which nginx to run, and where. */
export interface NginxCommand {
  readonly binary: string
  /** nginx's prefix (`-p`), against which relative paths are resolved. */
  readonly runDir: string
}

/** The error message of a failed `nginx -t`, and the line number in it, if there is one. */
export interface NginxTestError {
  readonly message: string
  readonly line: number | undefined
}

/** Returns the arguments with which nginx both tests and runs the configuration in `file`. */
export function baseArgs(options: NginxCommand, file: string): string[] {
  // `-e stderr` covers errors that occur before nginx has read the `error_log` directive.
  return ['-p', options.runDir, '-c', file, '-e', 'stderr']
}

/** Runs `nginx -t`. Returns the error, or `undefined` if the test passes. Rejects if it cannot start or is killed. */
export async function testConfigFile(options: NginxCommand, file: string): Promise<NginxTestError | undefined> {
  // Capture the output in a file. `nginx -t` opens the logs by path, and opening /dev/stdout or /dev/stderr fails if
  // they are the sockets that Node uses as pipes.
  const outputFile = `${file}.log`
  writeFileSync(outputFile, '', { mode: 0o600 })
  const output = openSync(outputFile, 'a')
  const [code, signal] = await new Promise<readonly [number | null, string | null]>((resolve, reject) => {
    const args = ['-t', '-q', ...baseArgs(options, file)]
    const child = startProgram(options.binary, args, { stdio: ['ignore', 'ignore', output], timeout: 120_000 }, reject)
    closeSync(output)
    child?.once('exit', (...status) => resolve(status))
  })
  if (code === 0) return undefined
  if (signal === 'SIGKILL' || signal === 'SIGTERM') throw new Error(`nginx -t was stopped by ${signal}`)
  const text = readFileSync(outputFile, 'utf8') || `nginx -t ended with ${signal ?? `status ${code}`} and no message`
  const emergMessage = /\[emerg\] (?:\d+#\d+: )?(.*)/.exec(text)?.[1]
  const message = (emergMessage ?? text.trim()).slice(0, 500)
  const line = new RegExp(`${escapeRegExp(file)}:(\\d+)`).exec(message)?.[1]
  return { message: message.replaceAll(file, 'nginx.conf'), line: line === undefined ? undefined : Number(line) }
}

function escapeRegExp(text: string): string {
  return text.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&')
}

/**
 * Returns the version of an nginx binary, such as `1.26.3`. Returns `undefined` if the binary cannot run; starting
 * nginx reports that error later.
 */
export async function detectNginxVersion(binary: string, log?: Log): Promise<string | undefined> {
  // The version is read only once and affects the configuration, so retry while the machine is short of resources.
  while (true) {
    try {
      const { stderr, signal } = await runCommand(binary, ['-v'])
      if (signal !== 'SIGKILL') return /\d+\.\d+\.\d+/.exec(stderr)?.[0]
    } catch (error) {
      const isRetryable = error instanceof CommandError && error.isRetryable
      if (!isRetryable) return undefined
    }
    log?.warn('nginx -v could not run to its end, retrying')
    await sleep(1000, undefined, { ref: false })
  }
}
