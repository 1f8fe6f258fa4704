import type { Plugin } from 'vitest/config'

export function bundlePackages(): Promise<void>
export function fromPackageBundles(): Plugin
