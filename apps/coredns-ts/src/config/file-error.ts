// Formats file errors as Go does, such as `open Corefile: permission denied`, because CoreDNS users search their logs
// for those messages. Used for the Corefile, the plugins' files and upstream certificates.

import type { Ports } from '@kubewire/dns-core'

const goErrorTexts: { readonly [code: string]: string } = {
  ENOENT: 'no such file or directory',
  ENOTDIR: 'not a directory',
  EISDIR: 'is a directory',
  EACCES: 'permission denied',
  EMFILE: 'too many open files',
  EIO: 'input/output error',
}

/** A file error as dns-core's `Ports.fileError` returns it, plus the system error code, such as `ENOENT`. */
export type FileError = NonNullable<ReturnType<Required<Ports>['fileError']>> & { readonly code: string }

/** Converts an exception from `node:fs`. `isAbsent` is true if there is no regular file at the path. */
export function fileErrorOf(path: string, cause: unknown): FileError {
  const code = String(cause instanceof Error && 'code' in cause ? cause.code : cause)
  const isAbsent = ['ENOENT', 'ENOTDIR', 'EISDIR'].includes(code)
  return { code, isAbsent, message: `open ${path}: ${goErrorTexts[code] ?? code}` }
}
