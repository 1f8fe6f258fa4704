// Why a test of a daemon on real parts must be skipped on this machine, or `undefined` if it can run.

import { missingIngressParts, missingPrograms, missingProxyParts } from '../../tools/test/daemon-parts.mjs'
import { whyNoNetns } from './netns.ts'

/** @param programs - what the test runs besides nginx */
export function whyNoIngress(...programs: readonly string[]): string | undefined {
  return whyNoNetns() ?? describeMissing([...missingIngressParts(), ...missingPrograms(programs)])
}

export function whyNoProxy(): string | undefined {
  return whyNoNetns() ?? describeMissing(missingProxyParts())
}

export function whyNoDaemons(): string | undefined {
  return whyNoIngress() ?? describeMissing(missingProxyParts())
}

function describeMissing(parts: readonly string[]): string | undefined {
  return parts.length === 0 ? undefined : `it needs ${parts.join(', ')}`
}
