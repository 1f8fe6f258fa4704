// A client can request a resourceVersion that the server has not reached yet. The read handlers then wait briefly for
// that version, and fail with a 504 error if it does not arrive.

import { ApiStatusError, internalError } from '../api-status.ts'
import type { ServerState } from '../server-state.ts'

/** How long a request waits for its resourceVersion, as in the apiserver's watch cache. */
export const futureVersionTimeoutMs = 3000

// Checks the `resourceVersion` parameter of a GET, which asks for a state that is not older than that version. If the
// server has not reached the version, this waits for it, and throws a 504 error on timeout.
export async function waitForRequestedVersion(state: ServerState, version: string): Promise<void> {
  if (!/^[0-9]*$/.test(version)) {
    const quotedVersion = JSON.stringify(version)
    throw internalError(
      `resourceVersion: Invalid value: ${quotedVersion}: strconv.ParseUint: parsing ${quotedVersion}: invalid syntax`,
    )
  }
  if (Number(version) > state.storage.currentVersion()) await waitForVersion(state, Number(version))
}

/** Waits until the server has reached `version`, and throws a 504 error after `futureVersionTimeoutMs`. */
export async function waitForVersion(state: ServerState, version: number): Promise<void> {
  const startMs = state.clock.nowMs()
  while (state.storage.currentVersion() < version) {
    if (state.clock.nowMs() - startMs >= futureVersionTimeoutMs)
      throw tooLargeVersionError(version, state.storage.currentVersion())
    await new Promise<void>((resolve) => state.clock.after(100, resolve))
  }
}

/** Creates the 504 error for a resourceVersion that the server has not reached. */
export function tooLargeVersionError(version: number, current: number): ApiStatusError {
  const message = `Timeout: Too large resource version: ${version}, current: ${current}`
  const causes = [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }]
  return new ApiStatusError(
    { code: 504, reason: 'Timeout', message, details: { causes, retryAfterSeconds: 1 } },
    { 'retry-after': '1' },
  )
}
