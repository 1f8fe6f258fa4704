// `kubewire ingress diff` reports the routes, backends and settings that differ between two sets of manifests.

import { diffIngress } from '@kubewire/analysis'
import { type CliCommand, defineCommand } from '../command.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { diffFlags, runDiff } from './run-diff.ts'

const flags = { ...diffFlags, ...clusterFlags, ...ingressFlags } as const

export const command: CliCommand = defineCommand({
  usage: '(OLD NEW | --live NEW) [flags]',
  takesArguments: true,
  handlesEnvFlag: true,
  flags,
  run: (invocation) =>
    runDiff(invocation, (before, after, values) =>
      diffIngress(before, after, ingressOptionsOf(values, invocation.explicitFlags)),
    ),
})
