// Runs some lint rules on the Ingresses and Services of a connection, so that `explain` can mention misconfigurations
// that none of its hops detects.
import { printRef, refOf, snapshotOf } from '@kubewire/kube-model'
import type { ExplainContext } from '../engine/explain-context.ts'
import type { Hop } from '../engine/hop.ts'
import { lint } from '../lint/lint.ts'

/** The lint rules that give correct results with only the Ingresses on the connection's path. */
const lintRulesForPath = [
  'annotation-unknown',
  'annotation-refused',
  'https-port-as-http',
  'rewrite-drops-path',
  'redirect-loop',
  'shadowed-path',
  'regex-spreads-over-host',
  'tls-certificate-unusable',
  'source-ranges-one-family',
]

/** Returns one note for each unsuppressed finding about an object in `hops`. */
export function collectLintNotes(
  { input, snapshot, options }: ExplainContext,
  hops: readonly Hop[],
): readonly string[] {
  const names = new Set(hops.flatMap(({ objects }) => objects.map(printRef)))
  const objectsOnPath = [...snapshot.ingresses, ...snapshot.services].filter((object) =>
    names.has(printRef(refOf(object))),
  )
  if (objectsOnPath.length === 0) return []
  // All Services stay, because an annotation may name one that is not on the path.
  const { ingresses } = snapshotOf(objectsOnPath)
  // Without `directories`, `lint` checks the input as a whole instead of splitting it by environment.
  const { directories: _, ...whole } = input
  // Without an Ingress on the path, only the rule that also checks Services is run.
  const { findings } = lint(
    { ...whole, snapshot: { ...snapshot, ingresses } },
    { only: ingresses.size > 0 ? lintRulesForPath : ['source-ranges-one-family'], ingress: options.ingress ?? {} },
  )
  return findings
    .filter(({ object, suppression }) => names.has(printRef(object)) && suppression === undefined)
    .map(({ rule, object, message }) => `lint ${rule}: ${printRef(object)}: ${message}`)
}
