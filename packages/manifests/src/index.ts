// The public API: loads and renders manifests as input for the functions of `@kubewire/analysis`.
export { loadManifests, type ManifestOptions } from './load-manifests.ts'
