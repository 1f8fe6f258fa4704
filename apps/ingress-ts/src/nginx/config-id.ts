// Determines which configuration nginx's workers are running, to confirm a start or reload. Each nginx.conf gets an
// extra `server` on a Unix socket that responds with a random ID. A restarted worker or a failed reload therefore
// cannot be mistaken for a successful reload.

import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import { text as readBody } from 'node:stream/consumers'
import { systemClock } from '@kubewire/daemon-kit'
import { printConfig } from '@kubewire/nginx-gen'
import { block, directive, list, literal, lua } from '@kubewire/nginx-gen/internal'

const idSocketPath = (runDir: string): string => join(runDir, 'control/id.sock')
/**
 * Matches the `server` block that `withConfigId` inserts, and captures its ID. The two `.*` lines are `listen` and
 * `access_log`, and a Lua block may follow.
 */
const idServerPattern = /^server \{\n.*\n.*\n *return 200 "?configuration-([0-9a-f]+)"?;\n(?: .*\n)*\}\n/m

/** Inserts a `server` block with a new ID into the text of nginx.conf. */
export function withConfigId(text: string, runDir: string): { readonly text: string; readonly id: string } {
  const id = randomBytes(12).toString('hex')
  const server = block(
    'server',
    [],
    [
      // Prints `listen unix:PATH;`. The first argument of `list` is the separator of the parts.
      directive('listen', list('', 'unix:', literal(idSocketPath(runDir)))),
      directive('access_log', 'off'),
      directive('return', 200, `configuration-${id}`),
      // Of the checks that an `http-snippet` can add, only this one would run before `return`.
      ...(/^ +server_rewrite_by_lua_block \{/m.test(text) ? [lua('server_rewrite_by_lua_block', 'return')] : []),
    ],
  )
  return { id, text: text.replace(/^http \{\n/m, (start) => start + printConfig([server])) }
}

/** Reverses `withConfigId`: returns the original text and the ID. Files written by earlier releases have no ID. */
export function withoutConfigId(file: string): { readonly text: string; readonly id: string | undefined } {
  return { text: file.replace(idServerPattern, ''), id: idServerPattern.exec(file)?.[1] }
}

/** Requests the ID from a worker. Returns `undefined` if none responds. */
export async function fetchRunningConfigId(runDir: string): Promise<string | undefined> {
  return /^configuration-([0-9a-f]+)$/.exec(await getFromSocket(idSocketPath(runDir)))?.[1]
}

/** The poll interval is short, because nginx loads a small configuration in about 20 ms. */
const loadPollMs = 3
/**
 * How long `hasReloadFailed` is ignored. It reports a master process that is idle and has no new workers, which is also
 * true of one that has not handled the SIGHUP yet.
 */
const signalDelayMs = 1000

/**
 * Resolves when a worker responds with `id`. Call it just after starting nginx or sending it SIGHUP. Rejects if nginx
 * exits (`nginx.pid` becomes `undefined`), abandons the reload, or takes longer than `limitMs`.
 */
export async function waitForConfig(
  nginx: { readonly pid: number | undefined; readonly hasReloadFailed?: () => boolean },
  runDir: string,
  id: string,
  limitMs: number,
): Promise<void> {
  const startMs = systemClock.nowMs()
  while ((await fetchRunningConfigId(runDir)) !== id) {
    if (nginx.pid === undefined) throw new Error('nginx exited before it loaded the new configuration')
    const elapsedMs = systemClock.nowMs() - startMs
    if (elapsedMs > signalDelayMs && nginx.hasReloadFailed?.())
      throw new Error('nginx did not load the new configuration; its error log has the reason')
    if (elapsedMs > limitMs) throw new Error(`nginx did not load the new configuration within ${limitMs / 1000} s`)
    await systemClock.sleep(loadPollMs)
  }
}

/** Sends an HTTP GET over a Unix socket and returns the body, or an empty string on failure. */
export async function getFromSocket(socketPath: string): Promise<string> {
  // Checking for the file is cheaper than a failed connection, and a starting nginx is polled every few milliseconds.
  if (!existsSync(socketPath)) return ''
  return new Promise<string>((resolve, reject) => {
    const options = { socketPath, agent: false, signal: AbortSignal.timeout(5000) }
    get(options, (response) => resolve(readBody(response))).on('error', reject)
  }).catch(() => '')
}
