// `kubewire ingress explain` simulates one HTTP request, and prints how nginx would handle it. The nginx configuration
// is generated from Kubernetes objects (manifests or a live cluster), or read from an existing file (`--config`).

import { explainIngress } from '@kubewire/analysis'
import { explainHttpOutcome, parseConnectionEnd, parseRequestArguments } from '@kubewire/analysis/internal'
import { type ClusterSnapshot, emptySnapshot, type Problem, printProblem } from '@kubewire/kube-model'
import { type ConfigTree, checkConfig, parseConfig, simulateRequest } from '@kubewire/nginx-gen'
import { type CliCommand, defineCommand } from '../command.ts'
import { InputError } from '../exit-code.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { inputFlags, readInput } from '../input/read-input.ts'
import { readFileOrStdin } from '../input/read-text.ts'
import { writeStderrLines } from '../output/output.ts'
import { reportTraceAndProblems } from '../output/report-problems.ts'

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...ingressFlags,
  header: { kind: 'array', default: [], help: "request header 'Name: value'; may be repeated", shorthand: 'H' },
  from: { kind: 'string', default: '192.0.2.99', help: 'the client: an address, pod/NAMESPACE/NAME or node/NAME' },
  gateway: {
    kind: 'string',
    default: '',
    help: 'send the request to this Gateway (NAMESPACE/NAME); default: chosen by the host',
  },
  config: { kind: 'string', default: '', help: 'trace this nginx.conf instead: a file or -' },
  output: { kind: 'string', default: 'text', help: 'text or json', shorthand: 'o' },
} as const

export const command: CliCommand = defineCommand({
  usage: '[METHOD] URL (-f FILE | --config FILE) [flags]',
  takesArguments: true,
  flags,
  run: async ({ values, explicitFlags, args, output }) => {
    if (values.config !== '') {
      // No Kubernetes objects are read with `--config`, so `--from` is resolved against an empty cluster.
      const request = parseRequestArguments(args, values.header, resolveClientIp(values.from, emptySnapshot))
      const { value: tree, problems } = parseConfig(await readFileOrStdin(values.config, output), values.config)
      checkTraceable(values.config, tree, problems)
      return reportTraceAndProblems(
        output,
        values.output,
        explainHttpOutcome(request, simulateRequest(tree, request)),
        [...problems, ...configWarnings(values.config, tree)],
      )
    }
    const input = await readInput(values, output)
    // This call only validates `[METHOD] URL` and extracts the method, so it needs no headers or client address.
    const { method = 'GET' } = parseRequestArguments(args, [], '')
    const request = { ...values, method, url: args.at(-1) ?? '', headers: values.header }
    const { explanation, problems, notes } = explainIngress(input, request, ingressOptionsOf(values, explicitFlags))
    writeStderrLines(output, notes)
    return reportTraceAndProblems(output, values.output, explanation, problems)
  },
})

/** Returns the IP address of the client that `--from` names. */
function resolveClientIp(from: string, snapshot: ClusterSnapshot): string {
  return parseConnectionEnd(from, snapshot).ip.text
}

/**
 * Returns the errors of the configuration check as warnings, because a third-party module may accept a directive that
 * the check rejects. A problem's `fallback` describes its consequence.
 */
function configWarnings(file: string, tree: ConfigTree): readonly Problem[] {
  return checkConfig(tree).map((problem) => ({
    ...problem,
    severity: 'warning',
    object: { kind: 'File', name: file },
    fallback: 'nginx rejects the file unless a module provides this directive',
    ...(problem.position === undefined ? {} : { position: { ...problem.position, file } }),
  }))
}

/**
 * Throws an InputError if the file has a syntax error or no `http` block. nginx would then serve no request, so there
 * is nothing to trace.
 */
function checkTraceable(path: string, tree: ConfigTree, problems: readonly Problem[]): void {
  // Report only the first error, because later ones are often its consequences.
  const error = problems.find(({ severity }) => severity === 'error')
  if (error !== undefined) throw new InputError(printProblem(error))
  if (tree.some((node) => node.kind === 'block' && node.name === 'http')) return
  throw new InputError(
    `${path}: expected an nginx.conf with an http block, found ${tree.length === 0 ? 'nothing' : 'none'}`,
  )
}
