// Finds connections that break after routing, for example because of a wrong port, a selector that matches no Pod, or a
// client without cluster DNS. It follows each connection on both sides of the diff (the old and the new input) with the
// engine of `explain`. Called by `diff` and try-fixes.ts.
//
// An "answer" is the result of one connection on one side. Its outcome is `admitted` if the connection works.
// `classify` compares two answers and picks the section of the report, such as `cut` for a connection that stops
// working. In an entry, `subject` is the host or Service, `question` is the connection, and `witness` is an example.

import { groupBy, keyOf, type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import { createExplainContext, type ExplainContext, type ExplainOptions } from '../../engine/explain-context.ts'
import { type Publication, publicationsOf } from '../../engine/publications.ts'
import { readTarget } from '../../engine/read-question.ts'
import type { Input } from '../../input/input.ts'
import { classify } from '../classify/classify.ts'
import { type SampleDescription, witnessOf } from '../classify/witness.ts'
import type { AccessAnswer } from '../evaluate/answer.ts'
import { endpointsAnswer, hopsAnswer } from '../evaluate/connection-answers.ts'
import type { EffectChange } from '../report/effect.ts'
import { connectionChecks } from '../samples/connection-checks.ts'
import { workloadsOf } from '../samples/workloads.ts'
import type { AccessComparison, AccessEntry } from './entry.ts'

type Inputs = readonly [before: Input, after: Input]
type ConnectionSample = SampleDescription & Pick<EffectChange, 'subject' | 'question' | 'url'>

/**
 * Returns an entry for each published URL, Service port and DNS client whose end-to-end result changes.
 *
 * @param urlBudget - the maximum number of URLs to follow
 */
export function brokenConnectionEntries(inputs: Inputs, options: ExplainOptions, urlBudget = 300): AccessComparison {
  const [before, after] = [createExplainContext(inputs[0], options), createExplainContext(inputs[1], options)]
  const { checks, omittedUrls } = connectionChecks(inputs, urlBudget)
  const followedEntries = checks.flatMap((check) => {
    // `check.follow` simulates the connection, and `hopsAnswer` reduces its steps to an answer. The client is put on
    // the private network, so that it reaches internal load balancers too.
    const answerIn = (context: ExplainContext): AccessAnswer =>
      hopsAnswer(check.follow({ ...context, isOnPrivateNetwork: true }))
    const oldAnswer = answerIn(before)
    const newAnswer = answerIn(after)
    // An entry suggests an `explain` command that reproduces the change, but from a client on the internet. Omit the
    // command if that client's old outcome differs from that of the client on the private network.
    const isSeenOnlyPrivately =
      oldAnswer.outcome !== newAnswer.outcome && hopsAnswer(check.follow(before)).outcome !== oldAnswer.outcome
    return entriesOf(inputs, isSeenOnlyPrivately ? { ...check, explain: undefined } : check, oldAnswer, newAnswer)
  })
  return {
    entries: [...lostEndpoints(inputs), ...followedEntries, ...unverifiablePortChanges(inputs)],
    notCompared: omittedUrls === 0 ? [] : [`the verdicts of ${omittedUrls} more URLs in the changed namespaces`],
  }
}

/**
 * Returns the report's entries for the differences between the old and the new answer for one connection.
 *
 * @param otherObjects - The witness names the changed fields of the objects in the answers. If none of those objects
 * has changed, it looks in these instead.
 */
function entriesOf(
  inputs: Inputs,
  sample: ConnectionSample,
  oldAnswer: AccessAnswer,
  newAnswer: AccessAnswer,
  otherObjects?: () => readonly ObjectRef[],
): readonly AccessEntry[] {
  const { subject, question, url } = sample
  // The kind `function` compares whether the connection works, rather than who is allowed to make it.
  return classify(oldAnswer, newAnswer, { kind: 'function' }).map(({ section, before, after }) => ({
    section,
    change: {
      subject,
      question,
      before,
      after,
      ...(url && { url }),
      witness: witnessOf(inputs, sample, oldAnswer, newAnswer, otherObjects),
    },
  }))
}

/** Returns an entry for each Service port that had endpoints and is now missing or has none. */
export function lostEndpoints(inputs: Inputs): readonly AccessEntry[] {
  const [before, after] = inputs
  return [...before.snapshot.services].flatMap((service) =>
    (service.spec?.ports ?? []).flatMap(({ port, protocol = 'TCP' }) => {
      const oldAnswer = endpointsAnswer(before, service, port, protocol)
      const newAnswer = endpointsAnswer(after, service, port, protocol)
      if (oldAnswer.outcome !== 'admitted' || newAnswer.outcome !== 'not-admitted') return []
      const subject = printRef(refOf(service, 'Service'))
      const question = `${protocol} ${port}`
      // The cause may be a change in the workloads that were behind the port, such as their labels. `callees` has the
      // endpoints of each Service port, under a key such as `Service shop/tea TCP 80`.
      const { endpoints = [] } = workloadsOf(before).callees.get(`${subject} ${question}`) ?? {}
      const workloads = (): readonly ObjectRef[] =>
        endpoints.flatMap(({ peer }) => (peer.kind === 'pod' ? peer.pod.ref : []))
      const sample = { subject, question, client: 'a Pod', request: `${question} of Service ${keyOf(service)}` }
      return entriesOf(inputs, sample, oldAnswer, newAnswer, workloads)
    }),
  )
}

/**
 * Returns an entry for each rule whose backend port has changed, if the backend's Service is not in the input. The
 * connection's result is then `unknown` on both sides, so comparing the results would miss the change.
 */
function unverifiablePortChanges(inputs: Inputs): readonly AccessEntry[] {
  const [before, after] = inputs
  const ruleKeyOf = ({ question, service }: Publication): string => `${question.to} ${printRef(service)}`
  // A publication is one backend of an Ingress or route rule. Its `question.to` is a sample URL for that rule.
  const oldByRule = groupBy(publicationsOf(before), ruleKeyOf)
  return publicationsOf(after).flatMap((publication) => {
    const { owner, service, port, question, isOtherScheme } = publication
    // An Ingress rule is listed for both HTTP and HTTPS, so the copy for the secondary scheme is skipped.
    if (isOtherScheme || after.snapshot.services.get(service.name, service.namespace) !== undefined) return []
    const oldPorts = oldByRule.get(ruleKeyOf(publication))?.map(({ port }) => port)
    if (oldPorts === undefined || oldPorts.includes(port)) return []
    const { to } = question
    const subject = `host ${readTarget(question).host}`
    const text = `unknown: ${printRef(service)} is not in the input, and may have no port ${port}`
    return entriesOf(
      inputs,
      { subject, question: `${to} from outside`, client: 'a client outside', request: to, explain: [to] },
      { outcome: 'unknown', text: `port ${oldPorts.join(' or ')} of ${printRef(service)}` },
      { outcome: 'unknown', text, uncertainties: [text], objects: [owner] },
    )
  })
}
