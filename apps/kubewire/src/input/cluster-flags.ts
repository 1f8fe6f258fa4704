// The flags that select a running cluster as input, and filter its objects: `--context`, `--kubeconfig`, `-n` and `-l`,
// named as in kubectl.

/** The flags of every command that can read a cluster. */
export const clusterFlags = {
  context: { kind: 'string', default: '', help: 'read the cluster of this kubeconfig context instead of files' },
  kubeconfig: { kind: 'string', default: '', help: 'read the cluster of this kubeconfig instead of files' },
  namespace: {
    kind: 'string',
    default: '',
    help: 'only Services and Ingresses of this namespace; objects without a namespace are placed in it',
    shorthand: 'n',
  },
  selector: {
    kind: 'string',
    default: '',
    help: 'only Services and Ingresses with these labels, such as app=tea',
    shorthand: 'l',
  },
} as const

/** The values of `clusterFlags`. A flag that was not given is `''`. */
export interface ClusterFlagValues {
  readonly context: string
  readonly kubeconfig: string
  readonly namespace: string
  readonly selector: string
}

/** Reports whether the command line selects a cluster with `--context` or `--kubeconfig`. */
export function selectsCluster(values: ClusterFlagValues): boolean {
  return values.context !== '' || values.kubeconfig !== ''
}
