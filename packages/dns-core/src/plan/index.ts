// The entry point `@kubewire/dns-core/corefile`, which parses and validates Corefiles without starting their plugins.

export { printCorefileProblem } from '../corefile/corefile-problem.ts'
export type {
  BlockFacts,
  BlockKey,
  CorefileBlock,
  Directive,
  DirectiveToken,
  Scheme,
} from '../corefile/directive.ts'
export type { ImportFiles } from '../corefile/expand-imports.ts'
export { type CorefileSurroundings, noSurroundings, parseCorefile } from '../corefile/parse.ts'
export { parseZones } from '../corefile/zones.ts'
export type { PlannedPlugin, PlanOptions, ServerPlan, ServerPlans } from './server-plans.ts'
export { serverPlans } from './server-plans.ts'
