// Stops an informer from reporting the same transform or index error again at every relist.

import type { WatchError } from '../api/watch-error.ts'

/** The number of errors remembered. Beyond that, some are reported again. */
const rememberedReports = 1000

/**
 * Creates a filter whose `isNew` returns false for a repeated transform or index error, and true for all other errors.
 */
export function createReportFilter(): { isNew(error: WatchError): boolean } {
  const seen = new Set<string>()
  return {
    isNew: (error) => {
      if (error.code !== 'INF_TRANSFORM' && error.code !== 'INF_INDEX') return true
      const identity = `${error.code} ${error.message}`
      if (seen.has(identity)) return false
      if (seen.size >= rememberedReports) seen.clear()
      seen.add(identity)
      return true
    },
  }
}
