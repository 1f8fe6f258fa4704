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

export { translateIngresses } from './generate/translate-objects.ts'
export type { Translation } from './generate/translate-cluster.ts'
export type { ConfigPaths } from './generate/nginx-conf/paths.ts'
export { renderConfig } from './generate/nginx-conf/render.ts'
export type { ExtendedOptions } from './read/model/extended-options.ts'
export type { CertificateFacts } from './language/encoding/certificate.ts'

// The types of the model

export type { Backend, BackendEndpoint } from './read/model/backend.ts'
export type { Location, Route } from './read/model/location.ts'
export type { Model } from './read/model/model.ts'
export type { Server } from './read/model/server.ts'
export type { StreamService } from './read/model/stream.ts'
export type { Certificate, ConfigFile, TlsModel } from './read/model/tls.ts'

// Print, parse and check a configuration tree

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
export { parseConfig } from './language/syntax/parse.ts'
export { printConfig } from './language/syntax/print.ts'

// Simulate a request

export { explainRequest, printOutcome } from './simulate/explain.ts'
export type { LuaEffect, LuaPort } from './simulate/lua-port.ts'
export { modelLua } from './simulate/model-lua.ts'
export type { SimulatedRequest } from './simulate/request.ts'
export { type SimulateOptions, simulateRequest } from './simulate/run.ts'
export type { SourceNode } from './simulate/source-tree.ts'
export type { RequestOutcome, Trace, TraceStep } from './simulate/trace.ts'
export { type ServingBackend, servingBackends } from './simulate/canary.ts'

// The definitions of annotations and ConfigMap keys, for reference pages, linters and extensions

export { annotations } from './read/annotations/registry.ts'
export type { Settings } from './read/config-map/registry.ts'
export type { Annotation, AnnotationFault, Family } from './read/model/annotation.ts'
export { createExtension, type Extension, type ExtensionKit } from './read/extension.ts'

// The controller's options

export type { ControllerOptions } from './read/flags/controller-options.ts'
export type { InstalledModules, ModsecurityFiles } from './read/flags/optional-modules.ts'
export { controllerOptionsOfArgs } from './read/flags/from-flags.ts'
export { createKeyMatcher, type KeyCrypto, type KeyMatcher } from './language/encoding/key-matcher.ts'

// Check snippets

export { predictSnippetFaults } from './control/admission/snippet-faults.ts'

// Dynamic routing: the routing table, and the other data that Lua reads from shared memory

export type { RoutedConfig } from './generate/routing/render-routed.ts'
export type { DynamicData } from './generate/shared-memory/backends.ts'

// Problem codes

export type { NginxProblemCode } from './problem-codes.ts'
