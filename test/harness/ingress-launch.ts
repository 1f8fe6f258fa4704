// The command line and the environment with which tests and benchmarks start ingress-ts.

/** Flags for a controller that waits neither between reloads nor at its end. `api` is a URL or a kubeconfig. A later flag wins. */
export function ingressArgs(api: string, runDir: string): string[] {
  return [
    `--${api.includes('://') ? 'apiserver-host' : 'kubeconfig'}=${api}`,
    `--run-directory=${runDir}`,
    '--sync-rate-limit=100',
    '--post-shutdown-grace-period=0',
  ]
}

/** The variables that name its Pod. */
export function ingressEnv(namespace = 'ingress', name = 'controller-0'): Record<string, string> {
  return { POD_NAME: name, POD_NAMESPACE: namespace }
}
