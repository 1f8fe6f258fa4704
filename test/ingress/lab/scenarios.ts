import { boundary } from './boundary.ts'
import { growth } from './growth.ts'
import { isolationScenarios } from './isolation.ts'
import { swapScenarios } from './swap.ts'

/** Everything that can run in a lab, by name. */
export const scenarios = { ...isolationScenarios, ...swapScenarios, boundary, growth }
