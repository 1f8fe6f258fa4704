// Lists the areas that a scenario file of `kubewire test` can cover: connections, dns, proxy and ingress. read-case.ts
// uses the list to detect and validate a file's area, and `kubewire schema` prints the schemas. A scenario, called a
// "case" in the code, is a YAML file with assertions about a cluster, such as the response that a request must get.

import type { Input } from '@kubewire/analysis'
import { createLibraryBench, isDnsCase, runDnsCase } from '@kubewire/dns-core/cases'
import { configureCase, createLibraryDriver, isProxyCase, runProxyCase } from '@kubewire/iptables-gen/cases'
import type { CaseFile, ProbeResult } from '@kubewire/kube-model/cases'
import { type Environment, isMapping } from '@kubewire/manifests/internal'
import { type CertificateSpec, isIngressCase, type KeyPair, runIngressCase } from '@kubewire/nginx-gen/cases'
import { type GenericSchema, parse } from 'valibot'
import { runConnections } from './connection-cases.ts'
import { hasContent } from './schemas/common.ts'
import { connectionsSchema } from './schemas/connections.ts'
import { dnsSchema } from './schemas/dns.ts'
import { ingressSchema } from './schemas/ingress.ts'
import { proxySchema } from './schemas/proxy.ts'

/** One kind of scenario file, with its schema and the function that runs it in this process. */
export interface CaseArea {
  readonly name: 'connections' | 'dns' | 'proxy' | 'ingress'
  /** Reports whether a file belongs to this area, judging by its top-level keys. */
  readonly matches: (data: CaseFile['data']) => boolean
  readonly schema: GenericSchema<
    unknown,
    CaseFile['data'] & { readonly manifests?: readonly string[]; readonly environment?: string }
  >
  /**
   * Runs the file's assertions, and returns the results ("probes"). A result need not correspond to one assertion:
   * assertions that need a running daemon may share one `skippedResult` result, and the ingress area adds checks of its own.
   *
   * Only the `connections` area uses the optional arguments. For the other areas, the caller has already merged them
   * into `file`.
   *
   * @param manifests - the Kubernetes objects that the scenario refers to
   * @param environment - the environment that the scenario selects, such as `staging`, from the project file
   * kubewire.yaml
   */
  readonly run: (file: CaseFile, manifests?: Input, environment?: Environment) => Promise<readonly ProbeResult[]>
}

/**
 * A file belongs to the first area in this list that matches it. `isDnsCase` and `isProxyCase` look for nested fields
 * that a file may lack, so the top-level keys `queries` and `flows` select those areas too.
 */
export const caseAreas: readonly CaseArea[] = [
  {
    name: 'connections',
    matches: (data) => 'connections' in data || 'isolated' in data || 'requireLogin' in data,
    schema: connectionsSchema,
    run: ({ data }, manifests, environment) => runConnections(parse(connectionsSchema, data), manifests, environment),
  },
  {
    name: 'dns',
    matches: (data) => 'queries' in data || isDnsCase(data),
    schema: dnsSchema,
    // The "bench" starts the scenario's DNS servers. This one runs them in this process, with a simulated clock.
    run: (file) => runDnsCase(createLibraryBench(), file),
  },
  {
    name: 'proxy',
    matches: (data) => 'flows' in data || isProxyCase(data),
    schema: proxySchema,
    run: runProxy,
  },
  { name: 'ingress', matches: isIngressCase, schema: ingressSchema, run: runIngress },
]

async function runProxy(file: CaseFile): Promise<readonly ProbeResult[]> {
  const data = parse(proxySchema, file.data)
  // `restoreContains` and `restoreLacks` assert on the text that a running kube-proxy sends to iptables-restore.
  const skippedProbes: ProbeResult[] = []
  for (const [index, step] of (data.steps ?? []).entries())
    if (hasContent([step.restoreContains, step.restoreLacks]))
      skippedProbes.push(skippedResult(`steps[${index}] restoreContains and restoreLacks`, 'need a running kube-proxy'))
  // The driver applies the scenario's changes and evaluates its packets. `configureCase` parses its `config`.
  const inMemoryDriver = createLibraryDriver(configureCase)
  return [...(await runProxyCase(inMemoryDriver, data)), ...skippedProbes]
}

async function runIngress(file: CaseFile): Promise<readonly ProbeResult[]> {
  const {
    certificates = [],
    admission,
    requests,
    steps = [],
    config,
    metrics,
    status,
    flagErrors,
    safety,
  } = parse(ingressSchema, file.data)
  // Return no results for a file without assertions. `runIngressCase` adds a check that the generated nginx.conf
  // parses, and that check alone would let such a file pass.
  const stepAssertions = steps.map((step) => [step.requests, step.reload])
  const assertions = [admission, requests, config, metrics, status, flagErrors, safety, stepAssertions]
  if (!hasContent(assertions)) return []
  // `admission` is either a list of objects to validate, which runs here, or a mapping that tests a running webhook
  // server, which is skipped.
  const skippedProbes = isMapping(admission)
    ? [skippedResult('admission', 'needs the webhook server; a list of objects does not')]
    : []
  // Simulate the requests against the Lua routing table, instead of one server block per host.
  const dynamicRouting = 'data'
  return [...runIngressCase(file, await makeKeyPairs(certificates), dynamicRouting), ...skippedProbes]
}

const skippedResult = (probe: string, detail: string): ProbeResult => ({ probe, outcome: 'skipped', detail })

// Creates a key pair for each certificate that the scenario declares. Self-signed certificates are enough, because the
// simulation does not verify the issuer.
async function makeKeyPairs(specs: readonly CertificateSpec[]): Promise<ReadonlyMap<string, KeyPair>> {
  if (specs.length === 0) return new Map()
  const { makeCertificate } = await import('@kubewire/mini-apiserver')
  const pairs = new Map<string, KeyPair>()
  for (const { name, cn, dns = [] } of specs) pairs.set(name, await makeCertificate([...dns], cn ?? dns[0] ?? name))
  return pairs
}
