// The file format of test scenarios ("cases") for kube-proxy and its reimplementation. A scenario (`ProxyCase`) has a
// configuration, Kubernetes objects, expected rules and connection results, and optional steps that change the objects.
// `runProxyCase` runs it, and checks the expectations after each "sync", in which the proxy updates its rules.
//
//   config: { nodeName: node-a, nodeIPs: [192.0.2.1] }
//   cluster: [ …a Service and its EndpointSlice… ]
//   flows:
//     - from: { kind: pod, ip: 10.0.0.5 }
//       to: { ip: 10.96.0.10, port: 80, protocol: TCP }
//       expect: { dnat: ['10.0.1.7:8080'] }
//   steps:
//     - delete: [{ kind: EndpointSlice, namespace: shop, name: web-1 }]
//       flows: [ …the same connection, with `expect: { verdict: reject }`… ]

/**
 * The contents of one scenario file: the initial cluster, the state expected after the first sync, and further steps.
 */
export interface ProxyCase {
  readonly config: CaseConfig
  readonly cluster?: readonly Manifest[]
  readonly flows?: readonly CaseFlow[]
  /** Chains with their complete contents, in iptables-restore form (`rules`) or iptables-save form (`saved`). */
  readonly chains?: readonly {
    readonly table: string
    readonly chain: string
    readonly family?: string
    readonly rules: readonly string[]
    readonly saved?: readonly string[]
  }[]
  /** Single rules that must be installed, in iptables-restore form (`rule`) or iptables-save form (`saved`). */
  readonly rules?: readonly {
    readonly table: string
    readonly family?: string
    readonly rule: string
    readonly saved?: string
  }[]
  /** A `chain` that must not exist, or text (`contains`, or else `rule`) that no rule of the table may contain. */
  readonly absent?: readonly {
    readonly table: string
    readonly family?: string
    readonly chain?: string
    readonly contains?: string
    readonly rule?: string
  }[]
  /** The complete iptables-restore input of the first sync, by IP family. */
  readonly ruleset?: Readonly<Record<string, string>>
  /** All chains that must be installed in iptables mode, for each table that it lists. */
  readonly saved?: SavedState
  /** The expected table in nftables mode. */
  readonly tables?: NftTables
  /** The number of local endpoints that each health check node port must report, by port. */
  readonly healthCounts?: Readonly<Record<string, number>>
  /**
   * The expected number of IPv4 Service ports whose internal or external traffic policy is Local, but whose endpoints
   * are all on other nodes.
   */
  readonly noLocalEndpoints?: { readonly internal?: number; readonly external?: number }
  readonly requests?: readonly CaseRequest[]
  /** The health check node ports that must be open. */
  readonly openPorts?: readonly number[]
  readonly steps?: readonly CaseStep[]
}

/** A Kubernetes object as written in a scenario file. */
export type Manifest = Readonly<Record<string, unknown>> & {
  readonly kind: string
  readonly metadata: { readonly name: string; readonly namespace?: string }
}

/** KubeProxyConfiguration fields, plus the node's name, addresses and kernel features. */
export interface CaseConfig {
  readonly nodeName?: string
  readonly nodeIPs?: readonly string[]
  readonly localAddresses?: readonly string[]
  /** Kernel features of the node: nfacct counters, and whether `nf_conntrack_tcp_be_liberal` is already set. */
  readonly env?: { readonly nfacct?: boolean; readonly tcpBeLiberal?: boolean }
  readonly clusterCIDR?: string
  readonly mode?: string
  readonly [field: string]: unknown
}

/** A new connection and its expected result. */
export interface CaseFlow {
  /** The client. Its `kind` is `node`, `pod` or `external`; with any other, the flow fails. */
  readonly from: { readonly kind: string; readonly ip: string; readonly iface?: string }
  readonly to: { readonly ip: string; readonly port: number; readonly protocol: string }
  readonly expect: {
    readonly verdict?: 'accept' | 'drop' | 'reject'
    /** Every `ip:port` to which the connection may be translated. */
    readonly dnat?: readonly string[]
    /** Whether the connection is masqueraded: one value for all targets, or one for each `ip:port`. */
    readonly masquerade?: boolean | Readonly<Record<string, boolean>>
  }
}

/**
 * Expected rule lines in iptables-save form, by IP family, table and chain. `null` means that the chain does not exist.
 */
export type SavedState = Readonly<
  Record<string, Readonly<Record<string, Readonly<Record<string, readonly string[] | null>>>>>
>

/**
 * A change to the cluster after the first sync (`apply` and `delete`), and the state expected after it. Fields that
 * also exist at the top level of a scenario, such as `saved` and `healthCounts`, are described in `ProxyCase`.
 */
export interface CaseStep extends Pick<ProxyCase, 'chains' | 'rules' | 'absent'> {
  readonly note?: string
  readonly apply?: readonly Manifest[]
  readonly delete?: readonly { readonly kind: string; readonly namespace?: string; readonly name: string }[]
  /** Makes the sync also process the Services that have not changed. */
  readonly forceFullSync?: boolean
  /** The expectations for the IPv4 sync. `sync6` has those for IPv6. */
  readonly sync?: CaseSync
  readonly sync6?: CaseSync
  readonly flows?: readonly CaseFlow[]
  /** Text that upstream kube-proxy's IPv4 input to iptables-restore must contain. `restoreLacks` is the opposite. */
  readonly restoreContains?: readonly string[]
  readonly restoreLacks?: readonly string[]
  /** Whether the proxy must be in large-cluster mode, in which per-endpoint rules have no comments. */
  readonly largeClusterMode?: boolean
  readonly requests?: readonly CaseRequest[]
  readonly openPorts?: readonly number[]
  /** Conntrack entries to create before the step, each with an ID. */
  readonly conntrackTable?: readonly CaseTrackedFlow[]
  /**
   * Conntrack entries that the step must keep (`op: keep`) or delete (any other `op`). Each is identified by its `id`
   * in `conntrackTable`, or by repeating its fields in `seed`.
   */
  readonly conntrack?: readonly Readonly<Record<string, unknown>>[]
  /** The IDs of all `conntrackTable` entries that must remain after the step. No other entry may remain. */
  readonly remaining?: readonly number[]
  /**
   * Conntrack entries to create before the step, in a second format. Unlike in `conntrackTable`, they have no IDs, and
   * some fields have other names, such as `src` for `origSrc`.
   */
  readonly seed?: readonly Readonly<Record<string, unknown>>[]
  readonly saved?: SavedState
  /** The chains that differ from the top-level `saved`. The changes accumulate from step to step. */
  readonly savedChanges?: SavedState
  readonly healthCounts?: Readonly<Record<string, number>>
  readonly noLocalEndpoints?: { readonly internal?: number; readonly external?: number }
  readonly tables?: NftTables
  /** Like `savedChanges`, for the top-level `tables` of nftables mode. */
  readonly tableChanges?: NftTables
}

/** The chains, sets and maps of nftables mode, by IP family. */
export type NftTables = Readonly<Record<string, Readonly<Record<string, Readonly<Record<string, unknown>>>>>>

/**
 * The expectations for one sync. `rulesTotal` is checked for every implementation, and the rest only for upstream
 * kube-proxy.
 */
export interface CaseSync {
  readonly mode?: string
  /** The chains that the sync wrote and did not delete, sorted. `chainsWrittenCount` checks only their number. */
  readonly chainsWritten?: readonly string[]
  readonly chainsWrittenCount?: number
  readonly chainsDeleted?: readonly string[]
  /** The number of rules that the sync wrote, by table. `rulesTotal` counts all of the proxy's rules. */
  readonly rulesLastSync?: Readonly<Record<string, number>>
  readonly rulesTotal?: Readonly<Record<string, number>>
}

/** An HTTP request to a health check node port, and the expected response. */
export interface CaseRequest {
  readonly port: number
  readonly path: string
  readonly expect: {
    readonly status: number
    readonly headers: Readonly<Record<string, string>>
    readonly json: unknown
    readonly text: string
  }
}

/**
 * A conntrack entry that a step's `conntrackTable` creates before the step runs. `origPort` is the original destination
 * port, and `replyPort` the source port of replies.
 */
export interface CaseTrackedFlow {
  readonly id: number
  readonly protocol: string
  readonly origSrc: string
  readonly origSrcPort: number
  readonly origDst: string
  readonly origPort: number
  readonly replySrc: string
  readonly replyPort: number
}

/** Reports whether a parsed file is a proxy scenario, which is so if its `config` has `nodeName` or `nodeIPs`. */
export function isProxyCase(data: Readonly<Record<string, unknown>>): boolean {
  const config = data['config']
  return typeof config === 'object' && config !== null && ('nodeName' in config || 'nodeIPs' in config)
}
