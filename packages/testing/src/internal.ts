// Re-exports functions that are defined in `@kubewire/manifests/internal`. They may change in any release.
export {
  checkSize,
  type FileValues,
  isDirectory,
  loadFiles,
  unreadable,
  validateObject,
} from '@kubewire/manifests/internal'
