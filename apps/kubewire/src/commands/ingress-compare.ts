// `kubewire ingress compare` compares the nginx.conf of a running ingress-nginx with what ingress-ts would do for the
// same objects.

import { compareIngress } from '@kubewire/analysis/internal'
import { type CliCommand, defineCommand } from '../command.ts'
import { comparisonFlags, comparisonReporter, readDump } from '../compare/compare-command.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { ignoredControllerFlags, ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { inputFlags, readInput } from '../input/read-input.ts'

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...ingressFlags,
  ...ignoredControllerFlags,
  config: { kind: 'string', default: '', help: 'a file (or -) with the nginx.conf of a running ingress-nginx' },
  ...comparisonFlags,
} as const

export const command: CliCommand = defineCommand({
  usage: '--config FILE (-f FILE | --context NAME) [flags]',
  flags,
  run: async ({ values, given, output }) => {
    const report = comparisonReporter(values.output, output)
    const config = await readDump('--config', values.config, values.filename, output)
    const input = await readInput(values, output)
    const result = compareIngress(input, {
      config,
      flags: ingressOptionsOf(values, given),
      runningVersion: values['running-version'],
      isPartial: values.namespace !== '' || values.selector !== '',
      progress: (text) => output.progress?.(text),
    })
    return report(result, input.problems)
  },
})
