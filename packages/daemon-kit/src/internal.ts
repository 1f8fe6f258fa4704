// Wiring for the daemons and the CLI. Nothing here is covered by the compatibility promise.

export { clientIdentity, compressedList } from './api-client.ts'
export { createContactMetric, type TrackContact } from './api-contact.ts'
export { guardSignals } from './guard-signals.ts'
export { describeImportError } from './import-error.ts'
export { readText } from './read-text.ts'
