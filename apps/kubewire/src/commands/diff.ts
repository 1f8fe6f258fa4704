// `kubewire diff`: what a change exposes, unprotects and cuts, between directories, git revisions or a cluster.

import { diff, printDiff } from '@kubewire/analysis'
import { type Command, defineCommand } from '../command.ts'
import { exitCode } from '../exit-code.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { dnsFlags, readCorefile } from '../input/dns-input.ts'
import { ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { proxyFlags, readProxySettings } from '../input/proxy-flags.ts'
import { reportProblems } from '../output/output.ts'
import { diffFlags, readSides } from './run-diff.ts'

const flags = {
  ...diffFlags,
  recursive: { ...diffFlags.recursive, default: true },
  ...clusterFlags,
  corefile: dnsFlags.corefile,
  ...proxyFlags,
  ...ingressFlags,
} as const

/** The command. */
export const command: Command = defineCommand({
  usage: '(OLD NEW | --live NEW) [flags], where each is a path, REVISION or REVISION:PATH',
  takesWords: true,
  flags,
  run: async ({ values, given, args, output }) => {
    const { before, after, format } = await readSides(args, values, output)
    const result = diff(before, after, {
      ingress: ingressOptionsOf(values, given),
      proxy: await readProxySettings(values, output),
      corefile: await readCorefile(values, output),
    })
    output.data(printDiff(result, format))
    if (result.problems.length > 0) return reportProblems(output, result.problems)
    return result.hasChanges ? exitCode.findings : exitCode.fine
  },
})
