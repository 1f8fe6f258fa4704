// Stops an informer from reporting the same transform or index error again at every relist.

import type { WatchError } from '../api/watch-error.ts'

/** The number of errors remembered. Beyond that, some are reported again. */
const maxRememberedErrors = 1000

/**
 * `shouldReport` returns false for a repeated transform or index error, and true for all other errors.
 */
export function createErrorDeduplicator(): { shouldReport(error: WatchError): boolean } {
  const reportedErrors = new Set<string>()
  return {
    shouldReport: (error) => {
      if (error.code !== 'INF_TRANSFORM' && error.code !== 'INF_INDEX') return true
      const identity = `${error.code} ${error.message}`
      if (reportedErrors.has(identity)) return false
      if (reportedErrors.size >= maxRememberedErrors) reportedErrors.clear()
      reportedErrors.add(identity)
      return true
    },
  }
}
