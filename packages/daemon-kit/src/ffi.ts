// Gives access to the C functions that Node.js is linked with, those of libc and libuv, through `node:ffi`.
// That module is experimental, so every caller needs a fallback.

import type * as NodeFfi from 'node:ffi'
import { getSystemErrorName } from 'node:util'
import { withoutExperimentalWarning } from './experimental.ts'

/** The C functions of this process. */
export interface Ffi {
  readonly api: typeof NodeFfi
  /** The symbols that are already loaded, so no library is named and both glibc and musl work. */
  readonly library: NodeFfi.DynamicLibrary
  /**
   * Reads this thread's `errno`. Node does not save it after a call, and a garbage collection can overwrite it with any
   * value. So one reading may name an error, but must not decide whether something is given up.
   */
  errno(): number
}

let loaded: Ffi | undefined

/** Throws with the reason if the platform is unsupported, or if `node:ffi` is missing, forbidden or has changed. */
export function loadFfi(): Ffi {
  if (loaded !== undefined) return loaded
  const { platform, arch } = process
  // The callers' constants and struct layouts are those of these platforms.
  if (platform !== 'linux' || (arch !== 'x64' && arch !== 'arm64'))
    throw new Error(`it needs Linux on x64 or arm64, this is ${platform} on ${arch}`)
  const api = withoutExperimentalWarning(() => process.getBuiltinModule('node:ffi'))
  if (api === undefined) throw new Error('node:ffi is turned off, or missing from this build of Node.js')
  const library = new api.DynamicLibrary(null)
  const errnoAddress = library.getFunction('__errno_location', { arguments: [], return: 'pointer' })()
  // `false` makes this a view of the variable, not a copy.
  const errno = new Int32Array(api.toArrayBuffer(errnoAddress, Int32Array.BYTES_PER_ELEMENT, false))
  loaded = { api, library, errno: () => errno[0] ?? 0 }
  return loaded
}

/** Returns a name such as `EAGAIN`. Unlike Node's function, it accepts whatever an overwritten `errno` may hold. */
export function errnoName(errno: number): string {
  return errno > 0 ? getSystemErrorName(-errno) : 'UNKNOWN'
}
