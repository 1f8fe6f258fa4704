// Converts the result of `kubewire explain`, which says whether a client reaches a destination, into the web UI's
// diagram. The diagram has one card (box) for the question, and one for each hop of the connection, such as the DNS
// lookup, the Service or a NetworkPolicy.

import type { Diagnosis, Hop } from '@kubewire/analysis'
import { furtherFailures } from '@kubewire/analysis/internal'
import { type Explanation, printRef } from '@kubewire/kube-model'
import { type Card, type CardKind, type PathAnswer, plainCard, type Tone } from './path.ts'

// The style (`kind`) and caption of each stage's card. The styles are shared with the DNS, kube-proxy and nginx
// diagrams, and are named after their parts.
const stages: { readonly [stage in Hop['stage']]: { readonly kind: CardKind; readonly label: string } } = {
  client: { kind: 'question', label: 'client' },
  dns: { kind: 'plugin', label: 'DNS' },
  service: { kind: 'backend', label: 'Service' },
  egress: { kind: 'chain', label: 'egress policy' },
  ingress: { kind: 'chain', label: 'ingress policy' },
  route: { kind: 'location', label: 'route' },
  backend: { kind: 'endpoint', label: 'backend' },
}
const maxStepLines = 60
const verdictLabels = { reaches: 'Reaches', fails: 'Fails', partly: 'Partly reaches', unknown: 'Not known' } as const
const tones: { readonly [verdict in Hop['verdict']]: Tone } = {
  reaches: 'good',
  fails: 'bad',
  partly: 'bad',
  unknown: 'plain',
}

/** Returns the hops as a list of cards, with the verdict, cause and fix. A hop that does not pass is highlighted. */
export function hopPath(
  from: string,
  to: string,
  { verdict, summary, cause, fix, hops, notes, assumptions = [] }: Diagnosis,
): PathAnswer {
  // Flattens a hop's nested steps (DNS queries, rules or nginx directives) into detail lines. `isLit` means not dimmed.
  const linesOf = (steps: readonly Explanation[] = []): Card['lines'] =>
    steps.flatMap((step) => [{ text: step.where, note: step.what, isLit: true }, ...linesOf(step.steps)])
  const cards = hops.map((hop, at): Card => {
    const { kind, label } = stages[hop.stage]
    const object = hop.objects.at(-1)
    const isPassed = hop.verdict === 'reaches'
    const isFinalSuccess = at === hops.length - 1 && verdict === 'reaches'
    const result = hop.needsLogin ? 'needs a login' : verdictLabels[hop.verdict].toLowerCase()
    return {
      ...plainCard,
      id: `hop-${at}`,
      isHop: true,
      kind: isPassed ? kind : 'outcome',
      label: isPassed ? label : `${label}: ${result}`,
      title: object === undefined ? '' : printRef(object),
      note: hop.what,
      // Of the hops that pass, only the last one of a successful connection is marked as a success.
      tone: isPassed && !isFinalSuccess ? 'plain' : tones[hop.verdict],
      // The card's position in the diagram. The question has position 0.
      layer: 1 + at,
      lines: [
        ...(hop.cause && hop.cause.message !== hop.what
          ? [{ text: hop.cause.field || 'cause', note: hop.cause.message, isLit: true }]
          : []),
        ...linesOf(hop.steps).slice(0, maxStepLines),
      ],
      objects: hop.objects,
    }
  })
  const allCards = [
    {
      ...plainCard,
      id: 'asked',
      kind: 'question',
      label: 'question',
      title: `${from || 'a client outside'} → ${to}`,
      layer: 0,
    } as const,
    ...cards,
  ]
  const subject = cause?.object === undefined ? '' : `${printRef(cause.object)} ${cause.field}`.trim()
  // The summary has the form `VERDICT: DETAIL`. If it already ends with the cause's message, do not repeat that.
  const detail = summary.slice(summary.indexOf(': ') + 2)
  const causeMessage = summary.endsWith(`: ${cause?.message}`) ? '' : cause?.message
  const causeText = [subject, causeMessage].filter(Boolean).join(': ')
  return {
    headline: `${verdict === 'reaches' ? 'The configuration allows it' : verdictLabels[verdict]}: ${detail}`,
    tone: tones[verdict],
    remarks: [
      ...(causeText === '' ? [] : [`Cause: ${causeText}`]),
      ...(fix ? [`${verdict === 'unknown' ? 'To decide it' : 'Fix'}: ${fix}`] : []),
      // The failing hops other than the one that decided the verdict, such as a second policy that denies.
      ...furtherFailures(hops).map(
        (hop) => `Also: ${[...hop.objects.map(printRef), hop.cause?.message].join(': ')}. Fix: ${hop.fix}`,
      ),
      ...notes,
    ],
    assumptions,
    path: { cards: allCards, wires: [], isList: true },
    explanation: {
      where: 'verdict',
      what: verdict,
      steps: hops.map(({ stage, what, objects }) => ({
        where: stages[stage].label,
        what,
        origin: objects,
      })),
    },
  }
}
