// Formats the error for a user-supplied JavaScript or TypeScript module that failed to load.

import { basename, resolve } from 'node:path'
import { runCommand } from './run-command.ts'

/** Returns the message for a failed `import` of `file`, prefixed with the line number if that can be determined. */
export async function describeImportError(file: string, cause: unknown): Promise<string> {
  if (!(cause instanceof Error)) return String(cause)
  // The error of a failed import does not give the position of a syntax error. `node --check` prints it without running
  // the file. It would point at the first type annotation of a TypeScript file, whose errors have a position already.
  const isSyntax = cause instanceof SyntaxError
  const syntaxCheckOutput = isSyntax && !isTypeScriptFile(file) ? await checkSyntax(file) : ''
  const lineNamingFile =
    `${syntaxCheckOutput}\n${cause.stack}`.split('\n').find((line) => line.includes(`/${basename(file)}`)) ?? ''
  // `node --check` prints `/dir/file.js:12`, and a stack frame ends in `/dir/file.js:12:5` or `(/dir/file.js:12:5)`.
  const [, line] = /:(\d+)(?::\d+)?\)?$/.exec(lineNamingFile) ?? []
  const position = line === undefined ? '' : `line ${line}: `
  return `${position}${isSyntax ? 'syntax error: ' : ''}${cause.message}`
}

/** Reports whether Node strips types from an ES module of this name. */
export function isTypeScriptFile(file: string): boolean {
  return /\.m?ts$/.test(file)
}

/** Returns the standard error of `node --check`, or an empty string if it could not be run to completion. */
function checkSyntax(file: string): Promise<string> {
  return runCommand(process.execPath, ['--check', resolve(file)], { timeoutMs: 10_000 }).then(
    ({ stderr }) => stderr,
    () => '',
  )
}
