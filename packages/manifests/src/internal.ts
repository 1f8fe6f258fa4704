// How the kubewire command line reads files. Not covered by the compatibility promise.
export type { FileValues } from './find-files.ts'
export { loadFiles } from './load-files.ts'
export { loadPaths } from './load-manifests.ts'
export { validateObject } from './object-faults.ts'
export { checkSize, isDirectory, unreadable } from './read-file.ts'
export { decodeValue, isMapping, mapping, mappingOf, printMisfit, scalar, sequenceOf } from './schema.ts'
export { isInstalled } from './workspace.ts'
