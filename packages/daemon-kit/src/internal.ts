// Wiring for the daemons and the CLI. Nothing here is covered by the compatibility promise.

export { describeImportError } from './import-error.ts'
