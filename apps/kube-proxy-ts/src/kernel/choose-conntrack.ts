// Selects how the proxy lists and deletes stale UDP conntrack entries. It prefers netlink, which needs `node:ffi`.
// Otherwise it runs the `conntrack` program.

import type { Conntrack } from './conntrack.ts'
import { createConntrackNetlink } from './conntrack-netlink.ts'
import { createConntrackProgram } from './conntrack-program.ts'
import { loadNetlink } from './netlink.ts'

export function chooseConntrack(): Conntrack {
  try {
    return createConntrackNetlink(loadNetlink())
  } catch {
    // `logNetlinkUse` reports the reason.
    return createConntrackProgram()
  }
}
