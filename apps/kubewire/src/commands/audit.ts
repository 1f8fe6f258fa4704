// `kubewire audit` lists the ingress-nginx features that a cluster uses, with their support status, and what changes
// when kube-proxy leaves IPVS mode.

import { statSync } from 'node:fs'
import { audit, printAudit } from '@kubewire/analysis'
import {
  auditIpvs,
  auditVersions,
  printIpvsAudit,
  printJson,
  proxyConfigurationsInObjects,
  proxyConfigurationsInText,
} from '@kubewire/analysis/internal'
import { type CliCommand, defineCommand } from '../command.ts'
import { UsageError } from '../exit-code.ts'
import { clusterFlags, selectsCluster } from '../input/cluster-flags.ts'
import { ignoredControllerFlags, ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { modeOverrideOf } from '../input/proxy-flags.ts'
import { inputFlags, inputPathsOf, readInput } from '../input/read-input.ts'
import { readFileOrStdin } from '../input/read-text.ts'
import { type Output, writeStderrLines } from '../output/output.ts'
import { reportProblems } from '../output/report-problems.ts'

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...ingressFlags,
  ...ignoredControllerFlags,
  'running-version': { kind: 'string', default: '', help: 'the version of ingress-nginx; default: that of its image' },
  'proxy-mode-override': {
    kind: 'string',
    default: '',
    help: 'the mode to compare IPVS mode with: nftables (default) or iptables',
  },
  output: { kind: 'string', default: 'markdown', help: 'markdown or json', shorthand: 'o' },
} as const

/**
 * The audit is an inventory, so its entries never make the command fail. Only problems with the input affect the exit
 * code.
 */
export const command: CliCommand = defineCommand({
  usage: '-f FILE [flags]',
  flags,
  run: async ({ values, explicitFlags, output }) => {
    const format = values.output
    if (format !== 'markdown' && format !== 'json') throw new UsageError('expected -o markdown or json')
    const targetMode = modeOverrideOf(values) ?? 'nftables'
    // `-f` may name both manifests and kube-proxy configuration files. Read the configuration files first, and remove
    // them from `-f`.
    const proxyConfigurations = await readConfigurationFiles(values.filename, output)
    const configurationPaths = new Set(proxyConfigurations.map(({ object }) => object.name))
    const manifestValues = { ...values, filename: values.filename.filter((path) => !configurationPaths.has(path)) }
    const hasOnlyConfigurationFiles =
      proxyConfigurations.length > 0 && inputPathsOf(manifestValues).length === 0 && !selectsCluster(manifestValues)
    const input = hasOnlyConfigurationFiles ? undefined : await readInput(manifestValues, output)
    const options = ingressOptionsOf(values, explicitFlags)
    // The report has three parts: the ingress-nginx features in use, leaving IPVS mode, and the ingress-nginx version.
    const ingress = audit(input ?? [], options)
    const versions = input ? auditVersions(input, options, values['running-version']) : []
    const ipvs = auditIpvs([...proxyConfigurations, ...proxyConfigurationsInObjects(input?.objects ?? [])], targetMode)
    if (hasOnlyConfigurationFiles && ipvs.entries.length === 0 && ipvs.problems.length === 0)
      writeStderrLines(output, ['the proxy mode is not ipvs'])

    if (format === 'json') {
      output.writeStdout(
        printJson([...ingress.entries, ...ipvs.entries, ...versions.flatMap(({ entries }) => entries)]),
      )
      writeStderrLines(
        output,
        ingress.notAudited.map((line) => `not audited: ${line}`),
      )
    } else {
      // Omit an empty ingress-nginx part if the input has only kube-proxy configuration files, or uses IPVS mode.
      const isIngressEmpty = ingress.entries.length === 0 && ingress.notAudited.length === 0
      const isAboutProxy = hasOnlyConfigurationFiles || ipvs.entries.length > 0
      const parts = [
        isIngressEmpty && isAboutProxy ? '' : printAudit(ingress.entries, 'markdown', ingress.notAudited),
        printIpvsAudit(ipvs.entries),
        ...versions.map(({ markdown }) => markdown.trimStart()),
      ]
      output.writeStdout(parts.filter(Boolean).join('\n'))
    }
    return reportProblems(output, [...ingress.problems, ...ipvs.problems])
  },
})

/**
 * Returns the kube-proxy configurations in those `-f` files that are kube-proxy or kubeadm configuration files. Such
 * files differ from manifests by having no `metadata`. In each result, `object.name` is the path of its file.
 */
async function readConfigurationFiles(
  paths: readonly string[],
  output: Output,
): Promise<ReturnType<typeof proxyConfigurationsInText>> {
  // Look only at regular files. A pipe can be read only once, and is needed later for the manifests.
  const files = paths.filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile())
  const configurationsByFile = await Promise.all(
    files.map(async (path) => {
      const text = await readFileOrStdin(path, output)
      const isManifest = /^metadata:|"metadata":/m.test(text)
      return isManifest ? [] : proxyConfigurationsInText(text, { kind: 'File', name: path })
    }),
  )
  return configurationsByFile.flat()
}
