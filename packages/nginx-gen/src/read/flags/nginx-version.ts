// Everything that depends on the version of nginx. Source: nginx's CHANGES.

import type { ControllerOptions } from './controller-options.ts'

type Versioned = Pick<ControllerOptions, 'nginxVersion'>

/** The newest stable branch that the tests run. */
export const newestTestedNginx = '1.30'

/** Whether nginx is of a later branch than that. */
export function isUntestedNginx(options: Versioned): boolean {
  return isAtLeast(options, `${newestTestedNginx}.1000`)
}

/** Whether the `http2` directive replaces `listen … http2`, and server push is gone. */
export function hasHttp2Directive(options: Versioned): boolean {
  return isAtLeast(options, '1.25.1')
}

/** At a reload, an older nginx drops requests that wait for a thread's file I/O. */
export function hasSafeThreads(options: Versioned): boolean {
  return isAtLeast(options, '1.25.4')
}

/** Whether an exiting worker itself sends GOAWAY on an HTTP/2 connection whose handshake ends late. */
export function sendsLateGoaway(options: Versioned): boolean {
  return isAtLeast(options, '1.27.1')
}

/** Whether nginx has chosen the server of the name by the time that Lua gets the ClientHello. */
export function choosesServerByHello(options: Versioned): boolean {
  return isAtLeast(options, '1.29.2')
}

/** Whether an upstream keeps connections unless it says `keepalive 0`, which an older nginx rejects. */
export function keepsAliveByDefault(options: Versioned): boolean {
  return isAtLeast(options, '1.29.7')
}

function isAtLeast({ nginxVersion = '1.22.0' }: Versioned, wanted: string): boolean {
  return versionNumber(nginxVersion) >= versionNumber(wanted)
}

function versionNumber(version: string): number {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map(Number)
  return major * 1_000_000 + minor * 1000 + patch
}
