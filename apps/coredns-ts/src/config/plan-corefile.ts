// Parses a Corefile into its server blocks (`ServerPlan`), and hashes them.

import { createHash } from 'node:crypto'
import { type ServerPlan, serverPlans } from '@kubewire/dns-core/corefile'
import { type CorefileText, processEnvAndFiles } from './corefile-files.ts'
import type { LoadedExtension } from './extension-file.ts'

/**
 * Parses a Corefile into server plans, using this process's environment variables and file system for `{$VAR}` and
 * `import`.
 */
export function planCorefile(
  { text, fileName }: CorefileText,
  defaultPort: number,
  extension?: LoadedExtension,
): ReturnType<typeof serverPlans> {
  return serverPlans(text, {
    fileName,
    // Relative paths are resolved against the working directory.
    root: '',
    defaultPort,
    surroundings: processEnvAndFiles,
    plugins: extension?.plugins,
  })
}

/** Returns the SHA-512 of the keys and directives of all server blocks. */
export function hashPlans(plans: readonly ServerPlan[]): string {
  const value = plans.map(({ source }) => source)
  return createHash('sha512').update(JSON.stringify(value)).digest('hex')
}
