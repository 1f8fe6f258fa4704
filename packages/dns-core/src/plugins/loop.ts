// The `loop` plugin detects a forwarding loop. At startup, it sends this server a probe: a HINFO query for a random
// name. It exits the process if forwarding brings the probe back twice. `ports` is the plugin's interface for I/O and
// timers, and `block` is its server block in the Corefile.

import { noArguments } from '../chain/arity.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { foldName, joinName } from '../message/name.ts'
import { next } from '../message/outcome.ts'
import { rrType } from '../message/record-types.ts'

/** How long after startup the plugin watches for its probe. */
const watchMs = 30_000

const fixAdvice =
  "An upstream of forward sends queries back to this server. Name another one; if it comes from /etc/resolv.conf, set the kubelet's resolvConf to a file without a loopback address"

export const loop: PluginDefinition<null> = definePlugin({
  name: 'loop',
  summary: 'Detects forwarding loops at start and stops the server.',
  syntax: '',
  args: noArguments,
  properties: {},
  takesNoBlock: true,
  isOnce: true,
  configure: () => null,
  create(_config, ports, block) {
    const zone = block.zones[0] ?? '.'
    // Three queries for this name stop the server, so it must not be predictable (CVE-2026-26018).
    const label = (): string => String(Math.floor((ports.secureRandom?.() ?? ports.random()) * 2 ** 48))
    const probe = joinName(`${label()}.${label()}`, zone)
    let probesSeen = 0
    let isWatching = true
    let cancelWatchTimer = ports.schedule(watchMs, () => {
      isWatching = false
    })
    const stopWatching = (): void => {
      isWatching = false
      cancelWatchTimer()
    }
    // Reset the count for each attempt, so that retries after an upstream timeout are not mistaken for a loop.
    const onAttempt = (): void => {
      probesSeen = 0
    }
    // `probeLoop` sends the probe once a second, for up to 30 s. It calls `onAttempt` before each attempt, and
    // `stopWatching` once the probe is answered.
    const stopProbing = ports.probeLoop(probe, stopWatching, { block, onAttempt })
    return {
      handle(query) {
        if (!isWatching || query.type !== rrType.HINFO || foldName(query.name) !== probe) return next
        probesSeen++
        // COMPAT: seeing the probe a third time means a loop (CoreDNS plugin/loop).
        if (probesSeen > 2) {
          const { client, local } = query
          ports.fatal(
            `plugin/loop: Loop (${client.address}:${client.port} -> ${local.address}:${local.port}) detected for zone "${zone}", see https://coredns.io/plugins/loop#troubleshooting. Query: "HINFO ${probe}". ${fixAdvice}`,
          )
        }
        return next
      },
      close() {
        cancelWatchTimer()
        cancelWatchTimer = () => {}
        stopProbing()
      },
      // This plugin never changes a reply, so the server may resend a stored response without calling it.
      isTransparent: true,
    }
  },
})
