// The usual fix for an error of the kernel or of one of its programs.

/** Undefined if the error has no usual cause. */
export function suggestFix(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined
  const { code = '', path } = error as NodeJS.ErrnoException
  if (['EROFS', 'EACCES', 'EPERM'].includes(code) && path?.includes('nf_conntrack'))
    return 'run the container privileged; where the host owns the conntrack settings, set conntrack.maxPerCore and the conntrack timeouts to 0'
  // iptables and nft have no exit status of their own for this.
  if (/you must be root|Operation not permitted/.test(error.message))
    return 'run as root with CAP_NET_ADMIN, or set securityContext.privileged'
  return undefined
}
