// The main entry point of `@kubewire/nginx-gen`, which turns Ingresses into nginx configuration. Most programs need
// only `generateNginx`.

// Generate the files that stock nginx serves

export type { ObjectSource, Problem } from '@kubewire/kube-model'
export {
  type GenerateNginxProblemCode,
  type GeneratedNginx,
  type GenerateNginxOptions,
  generateNginx,
} from './stock/generate-nginx.ts'

// The individual steps: translate objects into a model, and render the model as a configuration tree

export { createTranslator, translateIngresses } from './generate/translate-objects.ts'
export type { Translation } from './generate/translate-cluster.ts'
export { type ConfigPaths, defaultConfigPaths } from './generate/nginx-conf/paths.ts'
export { createRenderer, renderConfig } from './generate/nginx-conf/render.ts'
export type { ExtendedOptions } from './read/model/extended-options.ts'
export { findServicePort } from './read/translate/endpoints.ts'
export { ingressFeatures } from './read/translate/ingress-features.ts'
export { type CertificateFacts, readCertificate } from './language/encoding/certificate.ts'

// The types of the model

export { type Backend, type BackendEndpoint, defaultBackendName } from './read/model/backend.ts'
export type { Location, Route } from './read/model/location.ts'
export type { Model } from './read/model/model.ts'
export { catchAllHost, type Server } from './read/model/server.ts'
export type { StreamService } from './read/model/stream.ts'
export type { Certificate, ConfigFile, TlsModel } from './read/model/tls.ts'

// Build, print, parse and check a configuration tree

export { checkConfig } from './language/syntax/check.ts'
export type {
  Argument,
  ArgumentLike,
  Block,
  Comment,
  ConfigNode,
  ConfigPosition,
  ConfigTree,
  Directive,
  ListArgument,
  LuaBlock,
  Origin,
  Raw,
  TextArgument,
} from './language/syntax/node.ts'
export { block, directive, list, literal } from './language/syntax/node.ts'
export { parseConfig } from './language/syntax/parse.ts'
export { printConfig } from './language/syntax/print.ts'

// Simulate a request

export { isInspected } from './simulate/modsecurity.ts'
export { explainRequest, printOutcome } from './simulate/explain.ts'
export { kubewireLua, type LuaEffect, type LuaPort } from './simulate/lua-port.ts'
export { modelLua } from './simulate/model-lua.ts'
export type { SimulatedRequest } from './simulate/request.ts'
export { type SimulateOptions, simulateRequest, simulateSource } from './simulate/run.ts'
export { type SourceNode, sourceTree } from './simulate/source-tree.ts'
export type { RequestOutcome, Trace, TraceStep } from './simulate/trace.ts'
export { backendsByName, type ServingBackend, servingBackends } from './simulate/canary.ts'

// The definitions of annotations and ConfigMap keys, for reference pages, linters and extensions

export { annotations } from './read/annotations/registry.ts'
export { parseSettings } from './read/config-map/parse.ts'
export { type Settings, settings } from './read/config-map/registry.ts'
export type { Annotation, AnnotationFault, Family } from './read/model/annotation.ts'
export { createExtension, type Extension, type ExtensionKit } from './read/extension.ts'

// The controller's options and flags

export { type ControllerOptions, defaultControllerOptions } from './read/flags/controller-options.ts'
export type { InstalledModules, ModsecurityFiles } from './read/flags/optional-modules.ts'
export { imageModsecurity, imageModules } from './read/flags/image-modules.ts'
export { checkIngressFlags, maxmindEditions } from './read/flags/check-flags.ts'
export type { IngressFlags } from './read/flags/flag-types.ts'
export { ingressFlags } from './read/flags/flags.ts'
export { controllerOptionFlags, controllerOptionsOfArgs, toControllerOptions } from './read/flags/from-flags.ts'
export { createKeyMatcher, type KeyCrypto, type KeyMatcher } from './language/encoding/key-matcher.ts'

// Admission checks and Ingress status

export type { Admission } from './control/admission/admit-ingress.ts'
export { predictSnippetFaults } from './control/admission/snippet-faults.ts'
export { statusAddresses } from './control/status/status-addresses.ts'

// Dynamic routing: the routing table, and the other data that Lua reads from shared memory

export { type RoutedConfig, renderRouted } from './generate/routing/render-routed.ts'
export type { HostEntry, HostRoutes, RouteEntry } from './generate/routing/table/route.ts'
export { lookupIn } from './generate/routing/table/table.ts'
export { backendTexts, type DynamicData, dynamicData } from './generate/shared-memory/backends.ts'
export type { DataChange } from './generate/shared-memory/changes.ts'
export { inspectState } from './generate/shared-memory/inspect.ts'
export { luaFiles } from './lua/manifest.ts'

// Problem codes

export type { NginxProblemCode } from './problem-codes.ts'
