// Selects how the proxy lists and deletes stale UDP conntrack entries. It prefers netlink, which needs Linux on x64 or
// arm64 and koffi, an optional npm package for calling C functions. Otherwise it runs the `conntrack` program.

import type { Log } from '@kubewire/daemon-kit'
import type { Conntrack } from './conntrack.ts'
import { createConntrackNetlink } from './conntrack-netlink.ts'
import { createConntrackProgram } from './conntrack-program.ts'
import { loadNetlink } from './netlink.ts'

/** Returns a client that makes the choice on first use, which a node without UDP Services never reaches. */
export function createLazyConntrack(log: Log): Conntrack {
  let chosen: Conntrack | undefined
  const choose = (): Conntrack => {
    try {
      chosen ??= createConntrackNetlink(loadNetlink())
    } catch (error) {
      const [reason] = String(error).split('\n')
      log.info('Netlink is not available; deleting conntrack entries with the conntrack program', { reason })
      chosen = createConntrackProgram()
    }
    return chosen
  }
  return {
    list: (family, isStale) => choose().list(family, isStale),
    remove: (family, groups) => choose().remove(family, groups),
  }
}
