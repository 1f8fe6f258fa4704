// Converts the result of `kubewire explain`, which says whether a client reaches a destination, into the web UI's
// diagram. The diagram has one card (box) for the client and destination, and one for each hop of the connection, such
// as the DNS lookup, the Service or a NetworkPolicy.

import type { Diagnosis, Hop } from '@kubewire/analysis'
import { furtherFailures } from '@kubewire/analysis/internal'
import { type Explanation, printRef } from '@kubewire/kube-model'
import { type Card, type CardKind, cardDefaults, type ResultTone, type TraceResult } from './path.ts'

// The style (`kind`) and caption of each stage's card. The styles are shared with the DNS, kube-proxy and nginx
// diagrams, and are named after their parts.
const cardStyleByStage: { readonly [stage in Hop['stage']]: { readonly kind: CardKind; readonly label: string } } = {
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
const toneByVerdict: { readonly [verdict in Hop['verdict']]: ResultTone } = {
  reaches: 'good',
  fails: 'bad',
  partly: 'bad',
  unknown: 'plain',
}

/** Returns the hops as a list of cards, with the verdict, cause and fix. A hop that does not pass is highlighted. */
export function buildEndToEndResult(from: string, to: string, diagnosis: Diagnosis): TraceResult {
  const { verdict, summary, hops, assumptions = [] } = diagnosis
  const hopCards = hops.map((hop, at) => hopCard(hop, at, at === hops.length - 1 && verdict === 'reaches'))
  // The summary has the form `VERDICT: DETAIL`.
  const detail = printShares(diagnosis) ?? summary.slice(summary.indexOf(': ') + ': '.length)
  return {
    headline: `${verdict === 'reaches' ? 'The configuration allows it' : verdictLabels[verdict]}: ${detail}`,
    tone: toneByVerdict[verdict],
    remarks: remarksOn(diagnosis),
    assumptions,
    diagram: { cards: [requestCard(from, to), ...hopCards], wires: [], isList: true },
    explanation: {
      where: 'verdict',
      what: verdict,
      steps: hops.map(({ stage, what, objects }) => ({ where: cardStyleByStage[stage].label, what, origin: objects })),
    },
  }
}

/** If Services share the requests, the summary names only the first. The last route hop has all, with their shares. */
function printShares({ verdict, hops, backends = [] }: Diagnosis): string | undefined {
  const services = new Set(backends.map(({ service }) => service && printRef(service)))
  const isShared = verdict === 'reaches' && services.size > 1 && !hops.some(({ doubtsPath }) => doubtsPath)
  return isShared ? hops.findLast(({ stage }) => stage === 'route')?.what : undefined
}

function requestCard(from: string, to: string): Card {
  const title = `${from || 'a client outside'} → ${to}`
  return { ...cardDefaults, id: 'asked', kind: 'question', label: 'question', title, column: 0 }
}

/** Of the hops that pass, only the last one of a successful connection (`isFinalSuccess`) is marked as a success. */
function hopCard(hop: Hop, at: number, isFinalSuccess: boolean): Card {
  const { kind, label } = cardStyleByStage[hop.stage]
  const object = hop.objects.at(-1)
  const isPassed = hop.verdict === 'reaches'
  const result = hop.needsLogin ? 'needs a login' : verdictLabels[hop.verdict].toLowerCase()
  return {
    ...cardDefaults,
    id: `hop-${at}`,
    isHop: true,
    kind: isPassed ? kind : 'outcome',
    label: isPassed ? label : `${label}: ${result}`,
    title: object === undefined ? '' : printRef(object),
    note: hop.what,
    tone: isPassed && !isFinalSuccess ? 'plain' : toneByVerdict[hop.verdict],
    // The card's position in the diagram. `requestCard` has position 0.
    column: 1 + at,
    detailLines: [...causeLines(hop), ...stepLines(hop.steps).slice(0, maxStepLines)],
    objects: hop.objects,
  }
}

/** Returns a detail line for the hop's cause, unless the card's note has the same text. */
function causeLines({ cause, what }: Hop): Card['detailLines'] {
  if (!cause || cause.message === what) return []
  return [{ text: cause.field || 'cause', note: cause.message, isHighlighted: true }]
}

/** Flattens a hop's nested steps (DNS queries, rules or nginx directives) into detail lines. */
function stepLines(steps: readonly Explanation[] = []): Card['detailLines'] {
  return steps.flatMap((step) => [{ text: step.where, note: step.what, isHighlighted: true }, ...stepLines(step.steps)])
}

function remarksOn({ verdict, summary, cause, fix, hops, notes }: Diagnosis): readonly string[] {
  const place = cause?.position === undefined ? '' : ` (${cause.position.file}:${cause.position.line})`
  const subject = cause?.object === undefined ? '' : `${printRef(cause.object)} ${cause.field}`.trim() + place
  // If the summary, and so the headline, already ends with the cause's message, do not repeat that.
  const causeMessage = summary.endsWith(`: ${cause?.message}`) ? '' : cause?.message
  const causeText = [subject, causeMessage].filter(Boolean).join(': ')
  return [
    ...(causeText === '' ? [] : [`Cause: ${causeText}`]),
    ...(fix ? [`${verdict === 'unknown' ? 'To decide it' : 'Fix'}: ${fix}`] : []),
    // The failing hops other than the one that decided the verdict, such as a second policy that denies.
    ...furtherFailures(hops).map(
      (hop) => `Also: ${[...hop.objects.map(printRef), hop.cause?.message].join(': ')}. Fix: ${hop.fix}`,
    ),
    ...notes,
  ]
}
