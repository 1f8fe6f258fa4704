// Re-exports functions that are defined in `@kubewire/manifests/internal`. They may change in any release.
export {
  checkManifestSize,
  type FileFlags,
  isDirectory,
  loadFiles,
  unreadablePathError,
  validateObject,
} from '@kubewire/manifests/internal'
