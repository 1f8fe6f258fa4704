// Dispatches the hidden commands with which `kubewire up` runs this program as a helper in its network namespaces.

import { runEchoChild } from './echo-child.ts'
import { runRelayChild } from './relay-child.ts'
import { runUdpClientChild } from './udp-ask-child.ts'

/** Runs `__echo`, `__relay PORT SOCKET` or `__udp-ask ADDRESS PORT COUNT`. Any other command exits with 2. */
export async function runHelperProcess(args: readonly string[]): Promise<void> {
  const [name, first = '', second = '', third = ''] = args
  if (name === '__echo') await runEchoChild()
  else if (name === '__relay') runRelayChild(Number(first), second)
  else if (name === '__udp-ask') await runUdpClientChild(first, Number(second), Number(third))
  else process.exitCode = 2
}
