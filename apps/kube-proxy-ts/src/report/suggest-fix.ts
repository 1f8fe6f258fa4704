// Suggests a fix for common errors from sysctls, iptables and nft. It is logged as the `fix` field when the startup or
// a sync fails.

const skipConntrackSettings =
  'where the host owns the conntrack settings, set conntrack.maxPerCore to 0 and the conntrack timeouts to 0s'

/** Returns the usual fix for an error, or `undefined` if none is known. */
export function suggestFix(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined
  const { code = '', path } = error as NodeJS.ErrnoException
  if (path?.includes('nf_conntrack')) {
    if (['EROFS', 'EACCES', 'EPERM'].includes(code)) return `run the container privileged; ${skipConntrackSettings}`
    if (code === 'ENOENT') return `load the kernel module on the host (modprobe nf_conntrack); ${skipConntrackSettings}`
  }
  // Match the message, because iptables and nft have no distinct exit status for missing privileges.
  if (/you must be root|Operation not permitted/.test(error.message))
    return 'run as root with CAP_NET_ADMIN, or set securityContext.privileged'
  return undefined
}
