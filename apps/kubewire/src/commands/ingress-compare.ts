// `kubewire ingress compare` compares the nginx.conf of a running ingress-nginx with what ingress-ts, kubewire's
// replacement for it, would do for the same Kubernetes objects.

import { compareIngress } from '@kubewire/analysis/internal'
import { type CliCommand, defineCommand } from '../command.ts'
import { comparisonFlags, createComparisonReporter, readDump } from '../compare/compare-command.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { ignoredControllerFlags, ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { inputFlags, readInput } from '../input/read-input.ts'

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...ingressFlags,
  // The controller's other flags are accepted and ignored, so that users can paste its argument list.
  ...ignoredControllerFlags,
  config: { kind: 'string', default: '', help: 'a file (or -) with the nginx.conf of a running ingress-nginx' },
  ...comparisonFlags,
} as const

export const command: CliCommand = defineCommand({
  usage: '--config FILE (-f FILE | --context NAME) [flags]',
  flags,
  run: async ({ values, explicitFlags, output }) => {
    // Create the reporter first, so that an invalid `-o` format is rejected before the slow comparison.
    const report = createComparisonReporter(values.output, output)
    // `values.filename` (`-f`) is passed only to check that it and `--config` do not both name standard input.
    const nginxConf = await readDump('--config', values.config, values.filename, output)
    const input = await readInput(values, output)
    const result = compareIngress(input, {
      nginxConf,
      flags: ingressOptionsOf(values, explicitFlags),
      runningVersion: values['running-version'],
      // `-n` and `-l` select only some Ingresses, so hosts that appear only in nginx.conf are then not compared.
      hasPartialInput: values.namespace !== '' || values.selector !== '',
      progress: (text) => output.showProgress?.(text),
    })
    return report(result, input.problems)
  },
})
