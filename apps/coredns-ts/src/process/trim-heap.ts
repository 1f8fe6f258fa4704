// Returns freed C memory to the kernel. V8's optimizing compilers use over 10 MiB for a moment, which glibc then keeps.

import { loadFfi } from '@kubewire/daemon-kit/internal'

const intervalMs = 10_000

/** Calls glibc's `malloc_trim` regularly. Does nothing without `node:ffi`, or with musl, which keeps no such memory. */
export function trimHeapRegularly(): void {
  try {
    const trim = loadFfi().library.getFunction('malloc_trim', { arguments: ['u64'], return: 'i32' })
    // If `node:ffi` has changed, the first call throws here and not in the timer.
    trim(0n)
    setInterval(trim, intervalMs, 0n).unref()
  } catch {
    // The process only stays larger.
  }
}
