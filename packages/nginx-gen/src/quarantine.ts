// The entry point `@kubewire/nginx-gen/quarantine`: a search for the objects that make nginx reject a configuration,
// and deprecated functions that keep serving their last valid version.

export { frozenSnapshot } from './control/quarantine/frozen-snapshot.ts'
export type { Rejection } from './control/quarantine/match-error.ts'
export {
  mainConfigMap,
  type SettingTexts,
  withoutLeftOut,
  withoutSettings,
} from './control/quarantine/rejected-settings.ts'
export { isSameIngress } from './control/quarantine/same-ingress.ts'
export { findGuilty, type Guilt, type Guilty } from './control/quarantine/search.ts'
export type { NamedExtension, PatternCompiler, StateRendererOptions } from './control/quarantine/state-options.ts'
export { planAddition } from './legacy/additions.ts'
export { createPatternAudit, type PatternAudit, type RefusedPath } from './legacy/pattern-audit.ts'
export { type RecoveryParts, recoverState } from './legacy/recover.ts'
export {
  createStateRenderer,
  type IngressFate,
  type StateRenderer,
  type WantedState,
} from './legacy/render-state.ts'
export type { NamedFile } from './read/model/tls.ts'
