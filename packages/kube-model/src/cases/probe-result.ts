// The types shared by the DNS, proxy and ingress scenario runners. A scenario ("case") is a file with objects and
// expected results, and each check in it is called a probe.

/** A parsed scenario file. */
export interface CaseFile {
  /** The file's path. */
  readonly path: string
  /** The name of the file's directory, used as the name of its suite. */
  readonly suite: string
  /** The file name without its extension. */
  readonly name: string
  readonly data: Readonly<Record<string, unknown>>
}

/** The result of one check in a scenario file. */
export interface ProbeResult {
  /** The name of the check, unique within its file, such as `queries[3] tea.shop.svc.cluster.local. A`. */
  readonly probe: string
  readonly outcome: 'passed' | 'failed' | 'skipped'
  /** The reason for a failure (the expected and actual values) or for a skip. */
  readonly detail?: string
}
