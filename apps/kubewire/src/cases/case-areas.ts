// The areas of scenarios: whose a file is, its schema, and who runs it in this process.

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

/** One area. */
export interface CaseArea {
  readonly name: 'connections' | 'dns' | 'proxy' | 'ingress'
  /** Whether a file's keys are of this area. */
  readonly claims: (data: CaseFile['data']) => boolean
  readonly schema: GenericSchema<
    unknown,
    CaseFile['data'] & { readonly manifests?: readonly string[]; readonly environment?: string }
  >
  readonly run: (file: CaseFile, manifests?: Input, environment?: Environment) => Promise<readonly ProbeResult[]>
}

/** The areas, in the order in which they are asked whose a file is. */
export const caseAreas: readonly CaseArea[] = [
  {
    name: 'connections',
    claims: (data) => 'connections' in data || 'isolated' in data || 'requireLogin' in data,
    schema: connectionsSchema,
    run: ({ data }, manifests, environment) => runConnections(parse(connectionsSchema, data), manifests, environment),
  },
  {
    name: 'dns',
    claims: (data) => 'queries' in data || isDnsCase(data),
    schema: dnsSchema,
    run: (file) => runDnsCase(createLibraryBench(), file),
  },
  {
    name: 'proxy',
    claims: (data) => 'flows' in data || isProxyCase(data),
    schema: proxySchema,
    run: runProxy,
  },
  { name: 'ingress', claims: isIngressCase, schema: ingressSchema, run: runIngress },
]

async function runProxy(file: CaseFile): Promise<readonly ProbeResult[]> {
  const data = parse(proxySchema, file.data)
  const unasked = (data.steps ?? []).flatMap((step, at) =>
    hasContent([step.restoreContains, step.restoreLacks])
      ? skipped(`steps[${at}] restoreContains and restoreLacks`, 'need a running kube-proxy')
      : [],
  )
  return [...(await runProxyCase(createLibraryDriver(configureCase), data)), ...unasked]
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
  // The round trip of the configuration is not an assertion of the file.
  if (
    !hasContent([
      admission,
      requests,
      config,
      metrics,
      status,
      flagErrors,
      safety,
      steps.map((step) => [step.requests, step.reload]),
    ])
  )
    return []
  const unasked = isMapping(admission)
    ? [skipped('admission', 'needs the webhook server; a list of objects does not')]
    : []
  return [...runIngressCase(file, await makePairs(certificates), 'data'), ...unasked]
}

const skipped = (probe: string, detail: string): ProbeResult => ({ probe, outcome: 'skipped', detail })

// Self-signed ones do: nothing here checks who signed.
async function makePairs(specs: readonly CertificateSpec[]): Promise<ReadonlyMap<string, KeyPair>> {
  if (specs.length === 0) return new Map()
  const { makeCertificate } = await import('@kubewire/mini-apiserver')
  const pairs = new Map<string, KeyPair>()
  for (const { name, cn, dns = [] } of specs) pairs.set(name, await makeCertificate([...dns], cn ?? dns[0] ?? name))
  return pairs
}
