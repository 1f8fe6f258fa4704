// Runs lint rules on one input for `lint`. It adds file positions and applies suppressions. If the input may be
// incomplete, findings that depend on a missing object are dropped or downgraded to notes.

import { printRef, withDefaultNamespace } from '@kubewire/kube-model'
import { wasListed } from '../input/completeness.ts'
import type { Input } from '../input/input.ts'
import { placeholderFix, placeholderPattern, variablesIn } from '../input/repository-files.ts'
import type { LintRule } from './lint-rule.ts'
import type { RuleFinding } from './rule-finding.ts'
import { suppressFindings } from './suppress-findings.ts'

/**
 * For each rule, the kinds whose absence it reports. The default is Service. If RBAC hides objects of such a kind, the
 * cluster is treated as incomplete for that rule.
 */
const missingKindsByRule: { readonly [rule: string]: readonly string[] } = {
  'gateway-invalid': ['Secret'],
  'headless-without-ready': ['EndpointSlice'],
  'ingress-of-nobody': ['IngressClass'],
  'policy-selects-nothing': ['Pod'],
  'route-not-attached': ['Gateway', 'Namespace'],
  'service-without-endpoints': ['EndpointSlice'],
  'tls-secret-missing': ['Secret'],
}

/** The rules that report a missing object which may be in another namespace. */
const crossNamespaceRules = ['auth-service-unreachable', 'route-not-attached']

/**
 * Returns the findings in the order of the rules. Suppressed findings are included and marked.
 *
 * @param options - `isComplete` says that the input describes the whole cluster. `today` is the date against which
 * suppressions expire. `onRule` is called before each rule runs.
 */
export function runLint(
  input: Input,
  rules: readonly LintRule[],
  options: { readonly isComplete?: boolean; readonly today?: string; readonly onRule?: (id: string) => void },
): readonly RuleFinding[] {
  const { isComplete, today = '', onRule } = options
  const objects = input.objects.map(withDefaultNamespace)
  const findings: RuleFinding[] = []
  for (const { id, severity, check } of rules) {
    onRule?.(id)
    // A finding that depends on a missing object has `needsComplete` if it should be dropped for an incomplete input,
    // or `ifIncomplete` with the text of the note that replaces it.
    for (const { ifIncomplete, needsComplete, ...lintFinding } of check(input.snapshot, objects)) {
      const mayBeIncomplete = !isComplete || isHiddenByRbac(input, id, lintFinding.object.namespace)
      if (needsComplete && mayBeIncomplete) continue
      let finding: RuleFinding = { rule: id, severity, ...lintFinding }
      const noteText = ifIncomplete ?? placeholderCaveat(lintFinding.message)
      if (mayBeIncomplete && noteText !== undefined) finding = { ...finding, severity: 'note', message: noteText }
      // In a snippet, the same syntax is that of nginx's variables.
      if (variablesIn(finding.message).length > 0 && !lintFinding.path.includes('snippet'))
        finding = { ...finding, message: `${finding.message}; for the variable, ${placeholderFix}` }
      const ref = printRef(lintFinding.object)
      const position = input.positionOf?.(ref, lintFinding.path) ?? input.positions.get(ref)
      findings.push(position === undefined ? finding : { ...finding, position })
    }
  }
  return suppressFindings(findings, objects, today)
}

/** Reports whether the cluster may have objects that the rule looks for, but that could not be listed. */
function isHiddenByRbac(input: Input, ruleId: string, findingNamespace: string | undefined): boolean {
  if (!input.isCluster) return false
  const namespace = crossNamespaceRules.includes(ruleId) ? undefined : findingNamespace
  const kinds = missingKindsByRule[ruleId] ?? ['Service']
  return kinds.some((kind) => !wasListed(input, kind, namespace))
}

/**
 * Returns a milder form of a message that quotes a template placeholder, such as `${HOST}`, which may be substituted
 * before deployment. Returns `undefined` for other messages.
 */
function placeholderCaveat(message: string): string | undefined {
  return placeholderPattern.test(message) ? `unless the placeholder is substituted: ${message}` : undefined
}

/** Reports whether a finding fails a run. Notes and suppressed findings do not. */
export function isFailing({ severity, suppression }: RuleFinding): boolean {
  return severity !== 'note' && suppression === undefined
}
