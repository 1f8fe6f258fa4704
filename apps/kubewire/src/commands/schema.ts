// `kubewire schema`: the JSON Schema of a file format, for editors.
import { printJson } from '@kubewire/analysis/internal'
import { configSchema } from '@kubewire/manifests/internal'
import { toJsonSchema } from '@valibot/to-json-schema'
import { type GenericSchema, union } from 'valibot'
import { caseAreas } from '../cases/case-areas.ts'
import { type Command, defineCommand } from '../command.ts'
import { exitCode, UsageError } from '../exit-code.ts'
import { baselineSchema } from '../input/baseline.ts'

const schemas = new Map<string, GenericSchema>([
  ['scenario', union(caseAreas.map(({ schema }) => schema))],
  ['config', configSchema],
  ['baseline', baselineSchema],
])

/** The command. */
export const command: Command = defineCommand({
  usage: `(${[...schemas.keys()].join(' | ')})`,
  takesWords: true,
  flags: {},
  run: async ({ args, output }) => {
    const schema = schemas.get(args.join(' '))
    if (schema === undefined) throw new UsageError(`expected ${[...schemas.keys()].join(' or ')}`)
    // JSON Schema cannot express the checks across keys.
    output.data(printJson(toJsonSchema(schema, { typeMode: 'output', ignoreActions: ['check', 'transform'] })))
    return exitCode.fine
  },
})
