// Runs a program as if in a Pod.

/** The command in a mount namespace of its own, where a directory with `token` and `ca.crt` is the service account. */
export function withServiceAccount(
  directory: string,
  command: readonly string[],
): { readonly program: string; readonly args: readonly string[] } {
  const secrets = '/run/secrets/kubernetes.io'
  const script = `mount -t tmpfs none /run && mkdir -p ${secrets} && ln -s "$0" ${secrets}/serviceaccount && exec "$@"`
  return { program: 'unshare', args: ['--mount', 'sh', '-c', script, directory, ...command] }
}
