// The internal entry point, through which the kubewire command line reads manifests and kubewire.yaml. These exports
// are not public API, and may change in any release.

export {
  adaptConfigToCheckout,
  chooseEnvironment,
  configFileName,
  declaredPaths,
  type Environment,
  environmentsOf,
  pathOfSource,
  type RepositoryConfig,
  readConfigAt,
  readNearestConfig,
} from './config.ts'
export { configSchema, diffSections, type ProjectSettings, severities } from './config-schema.ts'
export { createFileIndex, type FileIndex } from './environment-files.ts'
export type { FileFlags } from './find-files.ts'
export { rejectUnusedHelmOptions } from './find-files.ts'
export { findArtifactDirectories } from './flux-artifacts.ts'
export { isInside, repositoryRoot } from './kustomizations.ts'
export {
  buildExclusionFilter,
  controllerOptionsIn,
  loadEnvironment,
  loadEnvironmentStrictly,
  requireRenderedEnvironment,
} from './load-environment.ts'
export { loadFiles } from './load-files.ts'
export { loadPaths } from './load-manifests.ts'
export { proposeEnvironments } from './propose-environments.ts'
export { checkManifestSize, isChart, isDirectory, readFileText, unreadablePathError } from './read-file.ts'
export {
  decodeValue,
  isMapping,
  mapping,
  mappingOf,
  printSchemaError,
  readYamlFile,
  scalar,
  sequenceOf,
} from './schema.ts'
export type { UnreadFile } from './unread-files.ts'
export { UnstableFields } from './unstable/unstable-fields.ts'
export { validateObject } from './validate-object.ts'
export { isInstalled } from './workspace.ts'
