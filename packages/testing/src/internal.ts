// How the kubewire command line reads files. Not covered by the compatibility promise.

export { type FileValues, isDirectory } from './load/find-files.ts'
export { loadFiles } from './load/load-files.ts'
export { validateObject } from './load/object-faults.ts'
export { checkSize, unreadable } from './load/read-file.ts'
