// `kubewire explain` predicts whether a client reaches a URL or port, and if not, names the object to fix. With
// `--probe`, it checks the prediction with real connections.

import { type Diagnosis, explain, type Input, printDiagnosis } from '@kubewire/analysis'
import {
  assertSafeProbeRequest,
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
import { clusterFlags, selectsCluster } from '../input/cluster-flags.ts'
import { dnsFlags, readCorefileFlag } from '../input/dns-input.ts'
import { ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { proxyFlags, readProxySettings } from '../input/proxy-flags.ts'
import { type InputValues, inputFlags, inputPathsOf, readFiles, slowAnalysisObjectCount } from '../input/read-input.ts'
import { type Output, reportProblems, writeStderrLines } from '../output/output.ts'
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
  complete: { kind: 'bool', default: false, help: 'the files are the whole cluster: what they lack does not exist' },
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
    // `values` has the value of every flag, and `explicitFlags` has the names of those that the user set.
    const { values, explicitFlags, output } = invocation
    const request = parseRequest(invocation)
    // No label selector applies, because a connection can involve any object.
    const { input, namespace } = await readObjects({ ...values, selector: '' }, [request.from, request.to], output)
    // A progress message normally appears after a second. That of a slow step appears at once.
    const isSlow = input.objects.length > slowAnalysisObjectCount
    output.showProgress?.('following the connection', isSlow)
    const namespacedRequest = { ...request, namespace }
    const options = {
      isComplete: values.complete,
      ingress: ingressOptionsOf(values, explicitFlags),
      // The simulated kube-proxy gets the `--config` file and the input's Pod CIDRs. Its other flags are left unset.
      proxy: await readProxySettings(
        { config: values.config, node: '', 'cluster-cidr': input.podCidrs ?? [], 'masquerade-all': false },
        output,
      ),
      corefile: await readCorefileFlag(values, output),
    }
    const prediction = await explain(input, namespacedRequest, options)
    const style = { isVerbose: values.verbose }
    if (!values.probe) {
      const printPrediction = (): string => printDiagnosis(prediction, style) + probeHint(prediction, input)
      return reportDiagnosis(invocation, input, prediction, printPrediction)
    }

    const kubectlFlags = (['kubeconfig', 'context'] as const)
      .filter((name) => values[name])
      .map((name) => `--${name}=${values[name]}`)
    const plan = await planProbe(input, namespacedRequest, {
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
    return reportDiagnosis(invocation, input, probed, () => printProbeDiagnosis(probed, style))
  },
})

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

/**
 * Reads the files, or the cluster if no file is given. `-n` only sets the default namespace here and does not filter
 * objects, because a connection can cross namespaces.
 */
async function readObjects(
  values: InputValues,
  clientAndTarget: readonly string[],
  output: Output,
): Promise<{ readonly input: Input; readonly namespace: string }> {
  if (inputPathsOf(values).length > 0) {
    if (selectsCluster(values)) throw new UsageError('expected files or a cluster, found both')
    return {
      input: await readFiles(values, output),
      namespace: values.namespace || (values.environment?.namespace ?? ''),
    }
  }
  const { readClusterInput } = await import('../input/read-cluster.ts')
  // Notes about missing permissions are shown only with `-v`.
  const quiet = { ...output, writeStderr: output.isVerbose ? output.writeStderr : () => {} }
  // These namespaces are read one by one if the user may not list objects cluster-wide.
  const guesses = [values.namespace, ...clientAndTarget.flatMap(possibleNamespaces), 'kube-system']
  const fallbackNamespaces = guesses.filter(looksLikeNamespace)
  const input = await readClusterInput({ ...values, namespace: '' }, quiet, {
    fallbackNamespaces,
    readsWorkloads: true,
  })
  return { input, namespace: values.namespace || (input.namespace ?? '') }
}

/**
 * Returns the parts of a name or URL that may be a namespace, such as `shop` in `deploy/shop/web` or `api.shop.svc`.
 */
function possibleNamespaces(argument: string): readonly string[] {
  const objectNamespace = /^\w+\/([^/]+)\//.exec(argument)?.[1]
  if (objectNamespace !== undefined) return [objectNamespace]
  const host = /^(?:https?:\/\/)?([^/:]+)/.exec(argument)?.[1] ?? ''
  // The namespace is the second label of a Service's name, and the third of a Pod's.
  return host.split('.').slice(1, 3)
}

/** Rejects guesses such as the numbers of an IP address, or the DNS label `svc`. */
function looksLikeNamespace(name: string): boolean {
  return /^[a-z][\w-]*$/.test(name) && name !== 'svc'
}
