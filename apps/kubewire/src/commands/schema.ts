// `kubewire schema` prints a JSON Schema for use in editors. It describes the test files of `kubewire test`
// (`scenario`), kubewire.yaml (`config`), or the file of known findings of `kubewire lint` (`baseline`).
import { printJson } from '@kubewire/analysis/internal'
import { configSchema } from '@kubewire/manifests/internal'
import { toJsonSchema } from '@valibot/to-json-schema'
import { type GenericSchema, union } from 'valibot'
import { caseAreas } from '../cases/case-areas.ts'
import { type CliCommand, defineCommand } from '../command.ts'
import { exitCode, UsageError } from '../exit-code.ts'
import { baselineSchema } from '../input/baseline.ts'

const schemas = new Map<string, GenericSchema>([
  // Each area is one type of test file, such as DNS queries or end-to-end connections.
  ['scenario', union(caseAreas.map(({ schema }) => schema))],
  ['config', configSchema],
  ['baseline', baselineSchema],
])

export const command: CliCommand = defineCommand({
  usage: `(${[...schemas.keys()].join(' | ')})`,
  takesArguments: true,
  flags: {},
  run: async ({ args, output }) => {
    // Joining the arguments makes the lookup fail if there is more than one.
    const schema = schemas.get(args.join(' '))
    if (schema === undefined) throw new UsageError(`expected ${[...schemas.keys()].join(' or ')}`)
    // Custom checks and transformations are skipped, because JSON Schema cannot express them.
    output.writeStdout(printJson(toJsonSchema(schema, { typeMode: 'output', ignoreActions: ['check', 'transform'] })))
    return exitCode.ok
  },
})
