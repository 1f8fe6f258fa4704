// Internal exports for the daemons and the CLI. They may change in any release.

export { apiServerHost, clientIdentity, compressedList } from './api-client.ts'
export { createContactMetric, type TrackContact } from './api-contact.ts'
export { wallMs } from './clock.ts'
export { guardSignals } from './guard-signals.ts'
export { describeImportError } from './import-error.ts'
export { logWriter } from './log.ts'
export { readText } from './read-text.ts'
export { isShortage, startProgram } from './run-command.ts'
export { reportWatchFailures, type WatchFailureLog } from './watch-failures.ts'
