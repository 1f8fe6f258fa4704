// Formats the error that main.ts prints when the startup fails.

const bindFixes: { readonly [code: string]: string } = {
  EACCES: 'a port below 1024 needs the capability NET_BIND_SERVICE; add it, or use a higher port',
  EADDRINUSE:
    'another process uses this port, such as systemd-resolved on the host network; stop it, or choose another port or address',
  EADDRNOTAVAIL: 'no interface has this address; correct it in the Corefile',
}

/** Returns the error's message, followed by the usual fix if a socket could not be bound. */
export function describeStartError(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const { code = '', syscall } = error as NodeJS.ErrnoException
  const fix = syscall === 'bind' || syscall === 'listen' ? bindFixes[code] : undefined
  return fix === undefined ? error.message : `${error.message}: ${fix}`
}
