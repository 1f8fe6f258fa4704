// Internal exports for the daemons and the CLI. They may change in any release.

export { apiClientOptions, apiServerHost, pagedListOptions } from './api-client.ts'
export { createApiSilenceMetric, type TrackApiServerContact } from './api-contact.ts'
export type { ClientBudget } from './client-budget.ts'
export { wallClockMs } from './clock.ts'
export { withoutExperimentalWarning } from './experimental.ts'
export { errnoName, type Ffi, loadFfi } from './ffi.ts'
export { installDefaultSignalHandlers } from './guard-signals.ts'
export type { ScrapeReply } from './http-endpoints.ts'
export { createHttpBudget, type HttpConnection, type HttpExchange, limitHttpServer } from './http-limits.ts'
export { describeImportError, isTypeScriptFile } from './import-error.ts'
export { importDefault, loadDeadlineMs, withLoadDeadline } from './load-module.ts'
export { addressesWithCarrier, readAddressesFromProc } from './local-addresses.ts'
export { createLogWriter } from './log.ts'
export { addHttpShedMetric, createStreamingMetrics, type StreamingMetrics } from './metrics.ts'
export {
  histogramNumbers,
  linePrefixesOf,
  printLabelPairs,
  printMetricHeader,
  printSeriesLines,
} from './prometheus-text.ts'
export { readTextOrEmpty } from './read-text.ts'
export { isResourceExhaustion, startProgram } from './run-command.ts'
export { isExpiredWatch, reportWatchFailures, type WatchFailureLog } from './watch-failures.ts'
