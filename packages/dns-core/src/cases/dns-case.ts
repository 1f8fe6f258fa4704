// The file format of DNS test cases: its keys, defaults and Corefile placeholders. `kubewire test` and the conformance
// suites read such files.

import type { KubeObject } from '@kubewire/kube-model'
import { anyOf, type CaseKeys } from '@kubewire/kube-model/cases'

/** The expected reply to a query. Only the keys that are present are compared. */
export interface ExpectedReply {
  /** The name of the response code, such as `NXDOMAIN`. */
  readonly rcode?: string
  /** The Authoritative Answer flag. */
  readonly aa?: boolean
  /** The Truncated flag. */
  readonly tc?: boolean
  /** `answer`, `authority` and `additional` list the records of those sections, in zone file syntax. */
  readonly answer?: readonly string[]
  readonly authority?: readonly string[]
  readonly additional?: readonly string[]
  /** Whether the records of `answer` must arrive in the given order. */
  readonly ordered?: boolean
  readonly answerCount?: number
  /** How the SOA serial compares with that in the previous reply to the same `q`. */
  readonly serial?: 'increased' | 'same'
}

/** A query and its expected reply. `q` has the form `NAME TYPE [CLASS]`. */
export interface DnsCaseQuery {
  readonly q: string
  readonly transport?: 'udp' | 'tcp'
  readonly edns?: {
    readonly udpSize?: number
    /** The DNSSEC OK bit. */
    readonly do?: boolean
    readonly version?: number
    /** EDNS options as `CODE:HEX`. Only queries that are built in code can set them; case files cannot. */
    readonly options?: readonly string[]
  }
  /** The source IP address of the query. */
  readonly client?: string
  /** The author's note that the expectation is uncertain. It does not affect the result. */
  readonly unsure?: boolean
  readonly expect: ExpectedReply
}

/** A change to the cluster, and the queries to send after it. */
export interface DnsCaseStep {
  readonly delete?: readonly { readonly kind: string; readonly namespace?: string; readonly name: string }[]
  readonly apply?: readonly KubeObject[]
  readonly queries?: readonly DnsCaseQuery[]
}

/** A test case: a cluster, a Corefile, and the queries and changes to run against them. */
export interface DnsCase {
  /** The objects that exist at the start. */
  readonly cluster: readonly KubeObject[]
  readonly corefile: string
  /** The files in `{{dir}}`, by file name. Only those with an absolute path can be imported. */
  readonly files: { readonly [name: string]: string }
  /** The environment variables that the Corefile can refer to. */
  readonly env: { readonly [name: string]: string }
  /** The IP addresses of the DNS server's own network interfaces. */
  readonly serverAddresses: readonly string[]
  /** Simulates an unreachable API server, so that the watches never sync. */
  readonly noApiServer: boolean
  readonly queries: readonly DnsCaseQuery[]
  readonly steps: readonly DnsCaseStep[]
}

/** The keys allowed in a query's `expect`. */
export const expectKeys: Readonly<Record<string, CaseKeys>> = anyOf(
  'rcode aa tc answer authority additional ordered answerCount serial',
)

const defaultCorefile = `.:{{port}} {
    errors
    kubernetes cluster.local in-addr.arpa ip6.arpa {
        kubeconfig {{kubeconfig}}
        pods insecure
    }
}
`

/** Reports whether a parsed file is a DNS test case, which it is if one of its queries has a `q` key. */
export function isDnsCase(data: Readonly<Record<string, unknown>>): boolean {
  const lists = [data['queries'], ...asList(data['steps']).map((step) => asRecord(step)['queries'])]
  return lists.some((list) => asList(list).some((query) => typeof asRecord(query)['q'] === 'string'))
}

/** Fills in the defaults of a parsed case file. The file is not validated. */
export function readDnsCase(data: Readonly<Record<string, unknown>>): DnsCase {
  const valueOr = <T>(key: string, fallback: T): T => (data[key] as T | undefined) ?? fallback
  return {
    cluster: valueOr<readonly KubeObject[]>('cluster', []),
    corefile: valueOr('corefile', defaultCorefile),
    files: valueOr('files', {}),
    env: valueOr('env', {}),
    serverAddresses: valueOr<readonly string[]>('serverAddresses', []),
    noApiServer: valueOr('noApiServer', false),
    queries: valueOr<readonly DnsCaseQuery[]>('queries', []),
    steps: valueOr<readonly DnsCaseStep[]>('steps', []),
  }
}

/**
 * Replaces the placeholders in a Corefile: `{{port}}` and `{{port2}}` (two ports to listen on), `{{kubeconfig}}` (the
 * path of a kubeconfig) and `{{dir}}` (the directory with the case's `files`). Other text in braces is left unchanged.
 */
export function fillCorefile(
  corefile: string,
  values: { readonly port: number; readonly port2: number; readonly kubeconfig: string; readonly dir: string },
): string {
  const texts: { readonly [name: string]: string } = {
    port: String(values.port),
    port2: String(values.port2),
    kubeconfig: values.kubeconfig,
    dir: values.dir,
  }
  return corefile.replaceAll(/\{\{(port2?|kubeconfig|dir)\}\}/g, (_, name: string) => texts[name] ?? '')
}

function asList(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

function asRecord(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {}
}
