// Formats the error for a user-supplied module, such as an extension file, that failed to load.

import { basename, resolve } from 'node:path'
import { runCommand } from './run-command.ts'

/** Returns the message for a failed `import` of `file`, prefixed with the line number if that can be determined. */
export async function describeImportError(file: string, cause: unknown): Promise<string> {
  if (!(cause instanceof Error)) return String(cause)
  // The error of a failed import does not give the position of a syntax error. `node --check` prints it without running
  // the file.
  const isSyntax = cause instanceof SyntaxError
  const syntaxCheckOutput = isSyntax ? await checkSyntax(file) : ''
  const stackLine =
    `${syntaxCheckOutput}\n${cause.stack}`.split('\n').find((line) => line.includes(`/${basename(file)}`)) ?? ''
  const [, line] = /:(\d+)(?::\d+)?\)?$/.exec(stackLine) ?? []
  const position = line === undefined ? '' : `line ${line}: `
  return `${position}${isSyntax ? 'syntax error: ' : ''}${cause.message}`
}

function checkSyntax(file: string): Promise<string> {
  return runCommand(process.execPath, ['--check', resolve(file)], { timeoutMs: 10_000 }).then(
    ({ stderr }) => stderr,
    () => '',
  )
}
