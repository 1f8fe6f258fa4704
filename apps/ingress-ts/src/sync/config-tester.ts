// Tests candidate configurations of the HTTP nginx with `nginx -t`, for the sync controller (controller.ts). Several
// tests can run at once.

import { systemClock } from '@kubewire/daemon-kit'
import type { SyncEffects } from '@kubewire/nginx-gen/internal'
import type { NginxFiles } from '../nginx/nginx-files.ts'
import type { NginxProcess } from '../nginx/nginx-process.ts'
import type { StreamSync } from './stream-sync.ts'

interface ConfigTesterParts {
  readonly files: NginxFiles
  readonly nginx: NginxProcess
  /** Manages the second nginx instance, which serves the TCP and UDP ports. */
  readonly streams: StreamSync
}

interface ConfigTester {
  /**
   * Runs `nginx -t` on a candidate configuration. Resolves to `undefined` on success, or else to the error, with the
   * text of the line that it refers to in `statement`.
   */
  readonly test: SyncEffects['test']
  /** Returns the duration of the last successful test. */
  readonly lastDurationMs: () => number
}

export function createConfigTester({ files, nginx, streams }: ConfigTesterParts): ConfigTester {
  let durationMs = 0
  // Concurrent tests each need their own file. These are the names that no test is using.
  const freeFiles: string[] = []
  let fileCount = 0
  return {
    lastDurationMs: () => durationMs,
    test: async (candidate) => {
      const file = freeFiles.pop() ?? `${files.candidateFile}.${fileCount++}`
      try {
        // A port can move from the TCP/UDP nginx to the HTTP nginx, as when a Gateway adds an HTTPS listener to a TLS
        // port. The TCP/UDP nginx must close it first, or the reload that follows this test would fail.
        await streams.waitForPortsReleased(candidate.text)
        await files.writeFiles(candidate.files)
        await files.writeCandidate(candidate.text, file)
        const startMs = systemClock.nowMs()
        const rejection = await nginx.testConfig(file)
        if (rejection === undefined) {
          durationMs = systemClock.nowMs() - startMs
          return undefined
        }
        const statement = rejection.line === undefined ? undefined : candidate.text.split('\n')[rejection.line - 1]
        return { ...rejection, statement: statement?.trim() }
      } finally {
        freeFiles.push(file)
      }
    },
  }
}
