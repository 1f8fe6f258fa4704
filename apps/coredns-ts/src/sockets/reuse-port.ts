// Detects whether Node's own sockets support SO_REUSEPORT. If so, the UDP and TCP listeners share their ports with
// other processes, as those of CoreDNS do.

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)

export const hasReusePort: boolean = process.platform === 'linux' && (major > 23 || (major === 22 && minor >= 12))
