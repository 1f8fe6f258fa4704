// Why a file cannot be read, in the words of Go, which CoreDNS's users search their logs for.

import type { Ports } from '@kubewire/dns-core'

const reasons: { readonly [code: string]: string } = {
  ENOENT: 'no such file or directory',
  ENOTDIR: 'not a directory',
  EISDIR: 'is a directory',
  EACCES: 'permission denied',
  EMFILE: 'too many open files',
  EIO: 'input/output error',
}

/** What `Ports.fileError` returns, with the code of the system. */
export type FileError = NonNullable<ReturnType<Required<Ports>['fileError']>> & { readonly code: string }

/** Describes what `node:fs` has thrown. */
export function fileErrorOf(path: string, cause: unknown): FileError {
  const code = String(cause instanceof Error && 'code' in cause ? cause.code : cause)
  const isAbsent = ['ENOENT', 'ENOTDIR', 'EISDIR'].includes(code)
  return { code, isAbsent, message: `open ${path}: ${reasons[code] ?? code}` }
}
