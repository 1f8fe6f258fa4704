// Feature tests for behaviour that depends on the nginx version, used by the rendering code. An unknown version counts
// as 1.22.0. Source: nginx's CHANGES.

import type { ControllerOptions } from './controller-options.ts'

type Versioned = Pick<ControllerOptions, 'nginxVersion'>

/** The newest stable nginx branch that Kubewire is tested with. */
export const newestTestedNginx = '1.30'

/** Reports whether nginx is from a later branch than `newestTestedNginx`. */
export function isUntestedNginx(options: Versioned): boolean {
  // Patch level 1000 is above every release of that branch.
  return isAtLeast(options, `${newestTestedNginx}.1000`)
}

/** Reports whether the `http2` directive replaces `listen … http2`. The same version removed server push. */
export function hasHttp2Directive(options: Versioned): boolean {
  return isAtLeast(options, '1.25.1')
}

/** Reports whether threaded file I/O is safe. On reload, older versions drop requests that are waiting for a thread. */
export function hasSafeAioThreads(options: Versioned): boolean {
  return isAtLeast(options, '1.25.4')
}

/** Reports whether nginx sends GOAWAY on an HTTP/2 connection whose handshake ends after the worker began to exit. */
export function sendsLateGoaway(options: Versioned): boolean {
  return isAtLeast(options, '1.27.1')
}

/** Reports whether nginx has already selected the server by SNI when Lua's TLS ClientHello handler runs. */
export function selectsServerAtClientHello(options: Versioned): boolean {
  return isAtLeast(options, '1.29.2')
}

/** Reports whether upstreams use keepalive unless they set `keepalive 0`. Older versions reject that value. */
export function hasDefaultUpstreamKeepalive(options: Versioned): boolean {
  return isAtLeast(options, '1.29.7')
}

function isAtLeast({ nginxVersion = '1.22.0' }: Versioned, minVersion: string): boolean {
  return versionNumber(nginxVersion) >= versionNumber(minVersion)
}

function versionNumber(version: string): number {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map(Number)
  return major * 1_000_000 + minor * 1000 + patch
}
