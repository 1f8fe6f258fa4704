// The entry point of `kubewire`. A first argument that starts with `__` selects a helper process of `kubewire up`
// instead of a command.

import { exitCode, printInternalError } from './exit-code.ts'
import { handleStdioErrors } from './output/broken-streams.ts'
import { createProcessOutput } from './output/output.ts'
import { runCli } from './run-cli.ts'

handleStdioErrors()
// Node.js would exit with 1 on an uncaught exception, but for kubewire 1 means that there are findings.
process.on('uncaughtException', (error) => {
  process.stderr.write(printInternalError(error))
  process.exit(exitCode.internal)
})

const args = process.argv.slice(2)
if (args[0]?.startsWith('__')) {
  const { runHelperProcess } = await import('./up/helper-process.ts')
  await runHelperProcess(args)
} else {
  process.exitCode = await runCli(args, createProcessOutput())
}
