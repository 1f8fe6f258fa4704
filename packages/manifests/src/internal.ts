// The internal entry point, through which the kubewire command line reads manifests and kubewire.yaml. These exports
// are not public API, and may change in any release.

export {
  borrowedConfig,
  type Config,
  chooseEnvironment,
  configAbove,
  configAt,
  configName,
  declaredPaths,
  type Environment,
  environmentsOf,
  pathOfSource,
} from './config.ts'
export { configSchema, diffSections, type ProjectSettings, severities } from './config-schema.ts'
export { type FileIndex, indexFiles } from './environment-files.ts'
export type { FileValues } from './find-files.ts'
export { checkChartValues } from './find-files.ts'
export { repositoryRoot } from './kustomizations.ts'
export {
  checkedWhole,
  controllerOptionsIn,
  excludedBy,
  loadEnvironment,
  loadWholeEnvironment,
} from './load-environment.ts'
export { loadFiles } from './load-files.ts'
export { loadPaths } from './load-manifests.ts'
export { proposeEnvironments } from './propose-environments.ts'
export { checkSize, isChart, isDirectory, readFileText, unreadable } from './read-file.ts'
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
export { validateObject } from './validate-object.ts'
export { isInstalled } from './workspace.ts'
