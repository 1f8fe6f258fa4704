// Lists the areas that a scenario file of `kubewire test` can cover: connections, dns, proxy and ingress. read-case.ts
// uses the list to detect and validate a file's area, and `kubewire schema` prints the schemas. A scenario, called a
// "case" in the code, is a YAML file with assertions about a cluster, such as the response that a request must get.

import type { Input } from '@kubewire/analysis'
import { createLibraryBench, isDnsCase, runDnsCase } from '@kubewire/dns-core/cases'
import { isProxyCase } from '@kubewire/iptables-gen/cases'
import type { CaseFile, ProbeResult } from '@kubewire/kube-model/cases'
import type { Environment } from '@kubewire/manifests/internal'
import { isIngressCase } from '@kubewire/nginx-gen/cases'
import { type GenericSchema, parse } from 'valibot'
import { runConnections } from './connection-cases.ts'
import { runIngressScenario, runProxyScenario } from './offline-runners.ts'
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
   * assertions that need a running daemon may share one `skipped` result, and the ingress area adds checks of its own.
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
    run: runProxyScenario,
  },
  { name: 'ingress', matches: isIngressCase, schema: ingressSchema, run: runIngressScenario },
]
