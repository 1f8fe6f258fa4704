// Whether Node's own sockets can share a port with other processes (SO_REUSEPORT), as those of CoreDNS do.

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)

export const hasReusePort: boolean = process.platform === 'linux' && (major > 23 || (major === 22 && minor >= 12))
