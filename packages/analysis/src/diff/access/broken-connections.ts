// Finds connections that break after routing, for example because of a wrong port, a selector that matches no Pod, or a
// client without cluster DNS. It follows each connection on both sides of the diff (the old and the new input) with the
// engine of `kubewire explain`.
//
// An "answer" is the result of one connection on one side. Its outcome is `admitted` if the connection works.
// `classifyDifference` compares two answers and picks the section of the report, such as `cut` for a connection that
// stops working. In an entry, `subject` is the host or Service, `question` is the connection, and `witness` is an
// example.

import { keyOf, type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import { createExplainContext, type ExplainContext, type ExplainOptions } from '../../engine/explain-context.ts'
import type { Input } from '../../input/input.ts'
import { buildAssumedSecrets, withSecrets } from '../../input/referenced-secrets.ts'
import { classifyDifference } from '../classify/classify.ts'
import { buildWitness, type SampleDescription } from '../classify/witness.ts'
import type { AccessAnswer } from '../evaluate/answer.ts'
import { answerFromEndpoints, answerFromHops } from '../evaluate/connection-answers.ts'
import { findLostNames } from '../evaluate/name-answers.ts'
import type { EffectChange } from '../report/effect.ts'
import { type ConnectionCheck, chooseConnectionChecks } from '../samples/connection-checks.ts'
import { workloadIndexOf } from '../samples/workloads.ts'
import { createAffectedUrlFilter } from './affected-urls.ts'
import type { AccessComparison, AccessEntry } from './entry.ts'

type Inputs = readonly [before: Input, after: Input]
type ConnectionSample = SampleDescription & Pick<EffectChange, 'subject' | 'question' | 'url'>

/**
 * Returns an entry for each published URL, Service port and DNS client whose end-to-end result changes.
 *
 * @param maxUrls - the maximum number of URLs to follow
 */
export function brokenConnectionEntries(inputs: Inputs, options: ExplainOptions, maxUrls = 300): AccessComparison {
  // A Secret that both sides lack would end a path at its login, and hide the doubts behind that.
  const secrets = buildAssumedSecrets(inputs)
  const contextOf = (input: Input): ExplainContext => ({
    ...createExplainContext(withSecrets(input, secrets), options),
    ignoresBypasses: true,
  })
  const [before, after] = [contextOf(inputs[0]), contextOf(inputs[1])]
  const { checks, omittedUrlCount } = chooseConnectionChecks(inputs, maxUrls, () => createAffectedUrlFilter(inputs))
  const entriesOf = (check: ConnectionCheck): readonly AccessEntry[] => {
    // `check.follow` simulates the connection, and `answerFromHops` reduces its steps to an answer. The client is put
    // on the private network, so that it reaches internal load balancers too.
    const oldHops = check.follow({ ...before, isOnPrivateNetwork: true })
    const oldAnswer = answerFromHops(oldHops)
    const newAnswer = answerFromHops(check.follow({ ...after, isOnPrivateNetwork: true }), oldHops)
    // An entry suggests an `explain` command that reproduces the change, but from a client on the internet. Omit the
    // command if that client's old outcome differs from that of the client on the private network.
    const isSeenOnlyPrivately =
      oldAnswer.outcome !== newAnswer.outcome && answerFromHops(check.follow(before)).outcome !== oldAnswer.outcome
    return buildConnectionEntries(
      inputs,
      isSeenOnlyPrivately ? { ...check, explainArgs: undefined } : check,
      oldAnswer,
      newAnswer,
    )
  }
  const primaryEntries = checks.filter(({ isSecondaryScheme }) => !isSecondaryScheme).flatMap(entriesOf)
  const reportedSubjects = new Set(primaryEntries.map(({ change }) => change.subject))
  const secondaryChecks = checks.filter(
    ({ isSecondaryScheme, subject }) => isSecondaryScheme && !reportedSubjects.has(subject),
  )
  const simulatedEntries = [...primaryEntries, ...secondaryChecks.flatMap(entriesOf)]
  const nameEntries = findLostNames(before.cluster, after.cluster).flatMap(
    ({ service, name, oldAnswer, newAnswer }) => {
      const subject = printRef(refOf(service, 'Service'))
      const sample = { subject, question: `the name ${name}`, client: 'a Pod', request: `a DNS query for ${name}` }
      return buildConnectionEntries(inputs, sample, oldAnswer, newAnswer)
    },
  )
  return {
    entries: [...lostEndpointEntries(inputs), ...nameEntries, ...simulatedEntries],
    notCompared:
      omittedUrlCount === 0 ? [] : [`the verdicts of ${omittedUrlCount} more URLs that the change may affect`],
  }
}

/**
 * Returns the report's entries for the differences between the old and the new answer for one connection.
 *
 * @param fallbackObjects - The witness names the changed fields of the objects in the answers. If none of those objects
 * has changed, it looks in these instead.
 */
function buildConnectionEntries(
  inputs: Inputs,
  sample: ConnectionSample,
  oldAnswer: AccessAnswer,
  newAnswer: AccessAnswer,
  fallbackObjects?: () => readonly ObjectRef[],
): readonly AccessEntry[] {
  const { subject, question, url } = sample
  // The kind `function` compares whether the connection works, rather than who is allowed to make it.
  return classifyDifference(oldAnswer, newAnswer, { checkKind: 'function' }).map(({ section, before, after }) => ({
    section,
    change: {
      subject,
      question,
      before,
      after,
      ...(url && { url }),
      witness: buildWitness(inputs, sample, oldAnswer, newAnswer, fallbackObjects),
    },
  }))
}

/** Returns an entry for each Service port that had endpoints and is now missing or has none. */
export function lostEndpointEntries(inputs: Inputs): readonly AccessEntry[] {
  const [before, after] = inputs
  return [...before.snapshot.services].flatMap((service) =>
    (service.spec?.ports ?? []).flatMap(({ port, protocol = 'TCP' }) => {
      const oldAnswer = answerFromEndpoints(before, service, port, protocol)
      const newAnswer = answerFromEndpoints(after, service, port, protocol)
      if (oldAnswer.outcome !== 'admitted' || newAnswer.outcome !== 'not-admitted') return []
      const subject = printRef(refOf(service, 'Service'))
      const question = `${protocol} ${port}`
      // The cause may be a change in the workloads that were behind the port, such as their labels. A Service port has
      // a key such as `Service shop/tea TCP 80`.
      const { endpoints = [] } = workloadIndexOf(before).servicePortsByKey.get(`${subject} ${question}`) ?? {}
      const workloads = (): readonly ObjectRef[] =>
        endpoints.flatMap(({ peer }) => (peer.kind === 'pod' ? peer.pod.ref : []))
      const sample = { subject, question, client: 'a Pod', request: `${question} of Service ${keyOf(service)}` }
      return buildConnectionEntries(inputs, sample, oldAnswer, newAnswer, workloads)
    }),
  )
}
