// Why a user's module did not load, with its line.

import { basename, resolve } from 'node:path'
import { runCommand } from './run-command.ts'

/** The message of a failed `import` of a file, after the line at fault if that can be found. */
export async function describeImportError(file: string, cause: unknown): Promise<string> {
  if (!(cause instanceof Error)) return String(cause)
  // A rejected import does not say where its syntax error is. `--check` does, and runs nothing.
  const isSyntax = cause instanceof SyntaxError
  const checked = isSyntax ? await checkSyntax(file) : ''
  const place = `${checked}\n${cause.stack}`.split('\n').find((line) => line.includes(`/${basename(file)}`)) ?? ''
  const [, line] = /:(\d+)(?::\d+)?\)?$/.exec(place) ?? []
  return `${line === undefined ? '' : `line ${line}: `}${isSyntax ? 'syntax error: ' : ''}${cause.message}`
}

function checkSyntax(file: string): Promise<string> {
  return runCommand(process.execPath, ['--check', resolve(file)], { timeoutMs: 10_000 }).then(
    ({ stderr }) => stderr,
    () => '',
  )
}
