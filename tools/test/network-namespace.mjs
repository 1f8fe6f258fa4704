// Starts programs in a new network namespace. Plain Node without dependencies.

import { spawnSync } from 'node:child_process'

/**
 * The command that runs `command` with nothing but a loopback interface, under the same process ID.
 *
 * @param {readonly string[]} command
 * @returns {[string, ...string[]]}
 */
export function inOwnNetwork(command) {
  return ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh', ...command]
}

/** Needs Linux and root. */
export function canHaveOwnNetwork() {
  const [program, ...args] = inOwnNetwork(['true'])
  return process.platform === 'linux' && spawnSync(program, args).status === 0
}
