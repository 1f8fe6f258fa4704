// Rendering that keeps the last good version of each object, and the search for objects that nginx rejects

export { frozenSnapshot } from './control/quarantine/frozen-snapshot.ts'
export type { Rejection } from './control/quarantine/isolate.ts'
export {
  mainConfigMap,
  type SettingTexts,
  withoutLeftOut,
  withoutSettings,
} from './control/quarantine/left-out-settings.ts'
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
