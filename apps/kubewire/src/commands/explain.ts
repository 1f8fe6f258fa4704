// `kubewire explain` predicts whether a client reaches a URL or port, and if not, names the object to fix. With
// `--probe`, it checks the prediction with real connections.

import {
  type Diagnosis,
  type ExplainOptions,
  explain,
  type Input,
  printDiagnosis,
  type Question,
} from '@kubewire/analysis'
import {
  assertSafeProbeRequest,
  checkStatedLists,
  describeSkipped,
  isUnreadableInput,
  parseConnectionTarget,
  planProbe,
  printProbeDiagnosis,
  printProbeScript,
  probe,
} from '@kubewire/analysis/internal'
import { type CliCommand, defineCommand, type Invocation } from '../command.ts'
import { type ExitCode, exitCode, UsageError } from '../exit-code.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { dnsFlags, readCorefileFlag } from '../input/dns-input.ts'
import { ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { premiseFlags } from '../input/premise-flags.ts'
import { proxyFlags, readProxySettings } from '../input/proxy-flags.ts'
import { readConnectionInput } from '../input/read-connection-input.ts'
import { inputFlags, inputPathsOf, slowAnalysisObjectCount } from '../input/read-input.ts'
import { writeStderrLines } from '../output/output.ts'
import { reportProblems } from '../output/report-problems.ts'
import { checkTextOrJson, printTextOrJson, textOrJsonFlags } from '../output/text-or-json.ts'
import { createCommandRunner } from '../probe/run-command.ts'
import { scripts } from '../probe/scripts.ts'

const flags = {
  from: {
    kind: 'string',
    default: '',
    help: 'the client: pod/NAMESPACE/NAME, deploy/NAMESPACE/NAME or an address; default: a client on the internet',
  },
  credentials: {
    kind: 'array',
    default: [],
    help: 'what the client has: none, all, password, certificate or session[=AUTH_URL]; may be repeated',
  },
  header: { kind: 'array', default: [], help: "request header 'Name: value'; may be repeated", shorthand: 'H' },
  resolve: { kind: 'string', default: '', help: "HOST:PORT:ADDRESS, as for curl: the address of the URL's host" },
  ...premiseFlags,
  probe: {
    kind: 'bool',
    default: false,
    help: 'check the prediction with real connections, through kubectl exec and port-forward',
  },
  'probe-image': {
    kind: 'string',
    default: '',
    help: "with --probe: where a Pod has no shell, add an ephemeral container of this image; it stays in the Pod's spec",
  },
  insecure: { kind: 'bool', default: false, help: 'with --probe: accept any certificate' },
  'dry-run': { kind: 'bool', default: false, help: 'with --probe: print the commands, and run none' },
  ...inputFlags,
  verbose: { ...inputFlags.verbose, help: 'show the steps inside each hop' },
  context: clusterFlags.context,
  kubeconfig: clusterFlags.kubeconfig,
  namespace: {
    ...clusterFlags.namespace,
    help: 'the namespace of names and objects that have none; default: that of the context',
  },
  ...textOrJsonFlags,
  corefile: dnsFlags.corefile,
  config: proxyFlags.config,
  'proxy-mode-override': proxyFlags['proxy-mode-override'],
  ...ingressFlags,
} as const

export const command: CliCommand = defineCommand({
  usage: '[METHOD] URL|HOST:PORT --from CLIENT [-f FILE] [flags]',
  takesArguments: true,
  flags,
  run: async (invocation) => {
    const { values, explicitFlags, output } = invocation
    const request = parseRequest(invocation)
    // No label selector applies, because a connection can involve any object.
    const { input, namespace } = await readConnectionInput(
      { ...values, selector: '' },
      [request.from, request.to],
      output,
    )
    // A progress message normally appears after a second. That of a slow step appears at once.
    const isSlow = input.objects.length > slowAnalysisObjectCount
    output.showProgress?.('following the connection', isSlow)
    const namespacedRequest = { ...request, namespace }
    const options = {
      syntax: 'command' as const,
      isComplete: values.complete,
      ...checkStatedLists(values),
      ingress: ingressOptionsOf(values, explicitFlags),
      // The simulated kube-proxy gets the `--config` file and the input's Pod CIDRs. Its other flags are left unset.
      proxy: await readProxySettings(
        { config: values.config, node: '', 'cluster-cidr': input.podCidrs ?? [], 'masquerade-all': false },
        output,
      ),
      corefile: await readCorefileFlag(values, output),
    }
    const prediction = await explain(input, namespacedRequest, options)
    if (!values.probe) {
      const printPrediction = (): string =>
        printDiagnosis(prediction, { isVerbose: values.verbose }) + probeHint(prediction, input)
      return reportDiagnosis(invocation, input, prediction, printPrediction)
    }
    return runProbe(invocation, { input, request: namespacedRequest, options, prediction })
  },
})

/** A prediction, and the arguments of `explain` that produced it. */
interface ExplainedConnection {
  readonly input: Input
  readonly request: Question
  readonly options: ExplainOptions
  readonly prediction: Diagnosis
}

/** Checks the prediction with real connections. With `--dry-run`, only prints the commands that would do so. */
async function runProbe(
  invocation: Invocation<typeof flags>,
  { input, request, options, prediction }: ExplainedConnection,
): Promise<ExitCode> {
  const { values, output } = invocation
  const kubectlFlags = (['kubeconfig', 'context'] as const)
    .filter((name) => values[name])
    .map((name) => `--${name}=${values[name]}`)
  const plan = await planProbe(input, request, {
    ...options,
    scripts,
    kubectlFlags,
    image: values['probe-image'],
    isInsecure: values.insecure,
  })
  if (values['dry-run']) {
    const script = printProbeScript(plan)
    output.writeStdout(
      printTextOrJson(
        values.output,
        () => script,
        () => ({ script }),
      ),
    )
    return exitCode.ok
  }
  const isProbeSlow = true
  output.showProgress?.('probing', isProbeSlow)
  const probed = await probe(plan, prediction, createCommandRunner(performance.now()))
  return reportDiagnosis(invocation, input, probed, () => printProbeDiagnosis(probed, { isVerbose: values.verbose }))
}

/**
 * Returns the connection to explain. It is validated before any input is read, because reading a cluster takes time.
 */
function parseRequest({ values, explicitFlags, args }: Invocation<typeof flags>) {
  const to = args.at(-1)
  const method = args.at(-2) ?? 'GET'
  if (to === undefined || args.length > 2 || !/^[A-Za-z]+$/.test(method))
    throw new UsageError('expected [METHOD] URL, or HOST:PORT')
  const credentials = explicitFlags.has('credentials') ? values.credentials : undefined
  const request = { to, method, credentials, from: values.from, headers: values.header, resolve: values.resolve }
  // Throws if the target is malformed.
  parseConnectionTarget(request)
  if (values.probe) {
    if (inputPathsOf(values).length > 0) throw new UsageError('--probe needs a cluster, found files')
    if (credentials) throw new UsageError('--probe sends only real credentials; pass them with -H')
    assertSafeProbeRequest(request)
    checkTextOrJson(values.output)
  } else {
    const probeOnlyFlag = (['probe-image', 'insecure', 'dry-run'] as const).find((name) => values[name])
    if (probeOnlyFlag !== undefined) throw new UsageError(`--${probeOnlyFlag} needs --probe`)
  }
  return request
}

/**
 * Prints the diagnosis, as `text` or as JSON, and reports any input that could not be read. Returns a failing exit code
 * for such input, or unless the client reaches the target.
 */
function reportDiagnosis(
  { values, output }: Invocation<typeof flags>,
  input: Input,
  diagnosis: Diagnosis,
  text: () => string,
): ExitCode {
  output.writeStdout(printTextOrJson(values.output, text, () => diagnosis))
  // With `-v`, list everything that was skipped in the input, however long the list is.
  if (values.verbose) writeStderrLines(output, describeSkipped(input.skipped ?? [], Number.POSITIVE_INFINITY))
  const code = reportProblems(output, input.problems.filter(isUnreadableInput))
  return code === exitCode.ok && diagnosis.verdict !== 'reaches' ? exitCode.findings : code
}

/**
 * Returns a hint to use `--probe` when the input is a live cluster and the objects show no failure. A real connection
 * can reveal what the objects cannot.
 */
function probeHint({ verdict }: Diagnosis, { isCluster }: Input): string {
  const showsNoFailure = verdict === 'reaches' || verdict === 'unknown'
  return isCluster && showsNoFailure ? 'next: add --probe to check this with real connections\n' : ''
}
