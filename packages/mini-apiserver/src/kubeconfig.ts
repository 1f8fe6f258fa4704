// Prints the administrator's kubeconfig, for `server.kubeconfig()` and `--write-kubeconfig`.

/** The server URL and the credentials to put in the kubeconfig. */
export interface PrintKubeconfigOptions {
  readonly url: string
  readonly token: string
  /** The server's certificate as PEM. Omitted for plain HTTP. */
  readonly certificate?: string
}

/** Prints a kubeconfig with one cluster, one user and one context, all called `mini`. */
export function printKubeconfig({ url, token, certificate }: PrintKubeconfigOptions): string {
  const caDataLines =
    certificate === undefined ? [] : [`    certificate-authority-data: ${Buffer.from(certificate).toString('base64')}`]
  return [
    'apiVersion: v1',
    'kind: Config',
    'current-context: mini',
    'clusters:',
    '- name: mini',
    '  cluster:',
    `    server: ${url}`,
    ...caDataLines,
    'contexts:',
    '- name: mini',
    '  context: {cluster: mini, user: mini, namespace: default}',
    'users:',
    '- name: mini',
    '  user:',
    `    token: ${token}`,
    '',
  ].join('\n')
}
