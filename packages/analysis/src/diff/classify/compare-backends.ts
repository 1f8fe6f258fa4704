// Compares the rules and backends of two answers, for classify.ts. An "answer" is the result
// for one client with the old or the new manifests. Its `rule` is the Ingress path, Gateway API route rule or port that
// matched.

import type { AccessAnswer, ReachedBackend } from '../evaluate/answer.ts'
import { printBackend } from '../evaluate/backends.ts'
import type { ClassifyContext } from './diff-finding.ts'

/**
 * Reports whether `rule` is less specific than `baseline`. If both have the same path length and number of conditions,
 * a rule of another object counts as broader, because it was shadowed before, as a rule for a wildcard host is.
 */
export function isBroaderRule(rule: AccessAnswer['rule'], baseline: AccessAnswer['rule']): boolean {
  if (rule?.ruleId === undefined || baseline === undefined) return false
  if (rule.path.length !== baseline.path.length) return rule.path.length < baseline.path.length
  const extraConditions = (baseline.conditionCount ?? 0) - (rule.conditionCount ?? 0)
  return extraConditions === 0 ? rule.servedBy !== baseline.servedBy : extraConditions > 0
}

/**
 * Reports whether `answer` reaches a Service port or a backend path that `baseline` does not. With `workloadPorts`,
 * a further workload or target port behind the same Service counts too.
 */
export function reachesExtraBackend(
  answer: AccessAnswer,
  baseline: AccessAnswer,
  workloadPorts?: ClassifyContext['workloadPorts'],
): boolean {
  // `isPortMissing` marks a reference to a port that the Service does not have.
  const existingBackends = ({ backends = [] }: AccessAnswer): readonly ReachedBackend[] =>
    backends.filter(({ isPortMissing }) => !isPortMissing)
  return existingBackends(answer).some((backend) => isExtraBackend(backend, existingBackends(baseline), workloadPorts))
}

/**
 * Reports whether `backend` is new compared with `baselineBackends`: it is a different Service port, receives a
 * different path, or leads to a further workload or port.
 */
function isExtraBackend(
  backend: ReachedBackend,
  baselineBackends: readonly ReachedBackend[],
  workloadPorts: ClassifyContext['workloadPorts'],
): boolean {
  const baselineTargets = baselineBackends.flatMap(({ endpoints }) => endpoints)
  const extraTargets = backend.endpoints.filter(
    ({ workload, port }) => !baselineTargets.some((one) => one.workload === workload && one.port === port),
  )
  // A renamed Service is the same backend if it leads to the same Pods.
  const leadsToSamePods = backend.endpoints.length > 0 && extraTargets.length === 0
  const sameBackends = baselineBackends.filter((one) => isSamePort(one, backend) || leadsToSamePods)
  const mayGetSamePath = ({ path }: ReachedBackend): boolean =>
    path === undefined || backend.path === undefined || path === backend.path
  if (!sameBackends.some(mayGetSamePath)) return true
  // A workload that was renamed or moved to a new port exposes nothing new. So a newly reached workload counts only if
  // it existed on the old side. A port has moved only if the workload gains the new one and loses the old one.
  return extraTargets.some(({ workload, port }) => {
    const [oldPorts, newPorts] = workloadPorts?.().map((side) => side.get(workload)) ?? []
    const isOldPortGone = baselineTargets.some((one) => one.workload === workload && !newPorts?.has(one.port))
    return oldPorts !== undefined && (oldPorts.has(port) || !isOldPortGone)
  })
}

function isSamePort(a: ReachedBackend, b: ReachedBackend): boolean {
  return a.port === undefined || b.port === undefined ? a.service === b.service : printBackend(a) === printBackend(b)
}

export function printWithPods({ text, backends = [] }: AccessAnswer): string {
  const endpoints = new Set(
    backends.flatMap((one) => one.endpoints).map(({ workload, port }) => `port ${port} of ${workload}`),
  )
  return `${text}, on ${[...endpoints].join(' or ') || 'no Pod'}`
}
