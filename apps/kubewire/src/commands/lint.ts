// `kubewire lint`: what in the objects will surprise somebody.

import { lint, printFindings } from '@kubewire/analysis'
import {
  isAccessPolicy,
  isFindingsFormat,
  lintRules,
  printJson,
  unreadFindings,
  unreadPath,
} from '@kubewire/analysis/internal'
import { type Command, defineCommand } from '../command.ts'
import { exitCode, InputError, UsageError } from '../exit-code.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { inputFlags, readInput } from '../input/read-input.ts'
import { noteLines, reportProblems } from '../output/output.ts'
import { version } from '../version.ts'

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...ingressFlags,
  complete: {
    kind: 'bool',
    default: false,
    help: 'the files are the whole cluster: a missing Pod, Service or Secret is reported as a finding',
  },
  skip: { kind: 'list', default: [], help: 'rules to skip' },
  only: { kind: 'list', default: [], help: 'run only these rules' },
  list: { kind: 'bool', default: false, help: 'list the rules instead' },
  output: { kind: 'string', default: 'text', help: 'text, json, sarif, github or junit', shorthand: 'o' },
} as const

/** The command. */
export const command: Command = defineCommand({
  usage: '-f FILE [flags]',
  flags,
  run: async ({ values, given, output }) => {
    if (values.list) {
      output.data(listRules(values.output))
      return exitCode.fine
    }
    const format = values.output
    if (!isFindingsFormat(format)) throw new UsageError('expected -o text, json, sarif, github or junit')
    const input = await readInput(values, output, isAccessPolicy).catch((error: unknown) => {
      // The message itself is printed by `main`; a machine reads the report only.
      if (error instanceof InputError && format !== 'text')
        output.data(printFindings([unreadPath(error.message)], format, version))
      throw error
    })
    const { findings, problems, notes, isClean } = lint(input, {
      only: values.only,
      skip: values.skip,
      isComplete: values.complete,
      ingress: ingressOptionsOf(values, given),
      today: new Date().toISOString().slice(0, 10),
      onRule: (id) => output.progress?.(`checking ${id}`),
    })
    output.data(printFindings([...(format === 'text' ? [] : unreadFindings(problems)), ...findings], format, version))
    const code = reportProblems(output, problems)
    const suppressed = findings.filter(({ suppression }) => suppression !== undefined).length
    noteLines(output, [...(suppressed === 0 ? [] : [`findings suppressed by annotations: ${suppressed}`]), ...notes])
    return code === exitCode.fine && !isClean ? exitCode.findings : code
  },
})

function listRules(format: string): string {
  if (format === 'json') return printJson(lintRules.map(({ check: _, ...rule }) => rule))
  const width = Math.max(...lintRules.map(({ id }) => id.length)) + 3
  return lintRules.map(({ id, severity, summary }) => `${id.padEnd(width)}${severity.padEnd(10)}${summary}\n`).join('')
}
