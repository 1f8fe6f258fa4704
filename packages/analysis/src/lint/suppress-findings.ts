// Applies lint suppressions. The annotation `lint.kubewire/RULE: "until YYYY-MM-DD: REASON"` on an object suppresses
// that rule's findings for the object until the date. Without a date or a reason it has no effect.

import type { KubeObject, Problem } from '@kubewire/kube-model'
import { printRef, quoteFound, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import type { RuleFinding } from './rule-finding.ts'

const suppressionPrefix = 'lint.kubewire/'

/**
 * Sets `suppression` on the suppressed findings. If a suppression is expired or malformed, that is added to the
 * finding's message instead.
 *
 * @param today - `YYYY-MM-DD`; a suppression still applies on its last day
 */
export function suppressFindings(
  findings: readonly RuleFinding[],
  objects: Iterable<KubeObject>,
  today: string,
): readonly RuleFinding[] {
  const annotations = new Map<string, { readonly [key: string]: string }>()
  for (const object of objects) {
    const objectAnnotations = object.metadata?.annotations ?? {}
    if (Object.keys(objectAnnotations).some((key) => key.startsWith(suppressionPrefix)))
      annotations.set(printRef(refOf(object)), objectAnnotations)
  }
  return findings.map((finding) => {
    const text = annotations.get(printRef(finding.object))?.[`${suppressionPrefix}${finding.rule}`]
    if (text === undefined) return finding
    const suppression = readSuppression(text)
    if (suppression === undefined)
      return { ...finding, message: `${finding.message}; its suppression is not "until YYYY-MM-DD: REASON"` }
    if (suppression.until < today)
      return { ...finding, message: `${finding.message}; its suppression expired on ${suppression.until}` }
    return { ...finding, suppression }
  })
}

/**
 * Returns a warning for each suppression that can never apply, because it names an unknown rule or lacks a valid date
 * and reason.
 */
export function suppressionProblems(objects: readonly KubeObject[], ruleIds: readonly string[]): readonly Problem[] {
  return objects.flatMap((object) =>
    Object.entries(object.metadata?.annotations ?? {}).flatMap(([key, text]): Problem[] => {
      if (!key.startsWith(suppressionPrefix)) return []
      const ruleId = key.slice(suppressionPrefix.length)
      const isKnownRule = ruleIds.includes(ruleId)
      if (isKnownRule && readSuppression(text) !== undefined) return []
      const message = isKnownRule
        ? `expected "until YYYY-MM-DD: REASON", found ${quoteFound(text)}`
        : `expected the name of a rule after ${suppressionPrefix}, found ${quoteFound(ruleId)}`
      const path = `metadata.annotations["${key}"]`
      const fallback = 'no finding is suppressed'
      return [
        {
          code: 'CLI_SUPPRESSION',
          severity: 'warning',
          object: refOf(withDefaultNamespace(object)),
          path,
          message,
          fallback,
        },
      ]
    }),
  )
}

/** Parses `until YYYY-MM-DD: REASON`. Returns `undefined` if the text is malformed or the date does not exist. */
function readSuppression(text: string): { readonly until: string; readonly reason: string } | undefined {
  const [, until, reason] = /^until (\d{4}-\d{2}-\d{2}): *(\S.*)$/s.exec(text) ?? []
  if (until === undefined || reason === undefined) return undefined
  const day = new Date(`${until}T00:00:00Z`)
  // `Date` turns February 30 into a day of March, so the date must also print as it was written.
  const isRealDate = !Number.isNaN(day.getTime()) && day.toISOString().startsWith(until)
  return isRealDate ? { until, reason } : undefined
}
