// What holds today for each published URL, as the assertions of a scenario: its backend, its login and its source ranges.

import { addressesAround, firstOfEach } from '../diff/questions/clients.ts'
import { outsideAddress, privateAddresses } from '../engine/client.ts'
import { type Diagnosis, decidingHop, routedServices } from '../engine/hop.ts'
import { publicationsOf } from '../engine/publications.ts'
import { type Question, readTarget } from '../engine/read-question.ts'
import type { ExplainOptions } from '../engine/scene.ts'
import type { Input } from '../input/input.ts'
import { explainVerdict } from './explain.ts'
import { explainLogin } from './login.ts'

/** The lists of a scenario, and what they do not cover. */
export interface CurrentRules {
  readonly connections: object[]
  readonly requireLogin: object[]
  /** Why a URL has no backend to assert, or may have a login that is not evaluated. */
  readonly gaps: string[]
}

/** Each assertion was evaluated, and holds. */
export async function currentRules(input: Input, options: ExplainOptions): Promise<CurrentRules> {
  const rules: CurrentRules = { connections: [], requireLogin: [], gaps: [] }
  const questions = publicationsOf(input).flatMap(({ question, isOtherScheme }) => (isOtherScheme ? [] : question))
  for (const question of firstOfEach(questions, (one) => one)) {
    const { request } = readTarget(question)
    if (request === undefined) continue
    const { to, method, headers = [] } = question
    const written = (from: string): object => ({
      to,
      ...(from && { from }),
      ...(method && { method }),
      ...(headers.length > 0 && { headers: request.headers }),
    })
    const answers = await answersByClient(input, question, options)
    const add = (from: string, expect: object): unknown =>
      rules.connections.push({ ...written(from), credentials: ['all'], expect })
    const admitted = answers.find(({ diagnosis }) => routedServices(diagnosis).length > 0)
    for (const backend of new Set(admitted && routedServices(admitted.diagnosis)))
      add(admitted?.from ?? '', { backend })
    for (const { from, diagnosis } of answers)
      if (diagnosis.verdict === 'fails' && (admitted || decidingHop(diagnosis.hops)?.ranges))
        add(from, { verdict: 'fails' })
    const logins = (admitted ? [admitted, ...answers] : answers).map(({ from }) => ({
      from,
      ...explainLogin(input, { ...question, from }, options),
    }))
    const required = logins.find(({ login }) => login === 'required')
    const [first] = logins
    if (required) rules.requireLogin.push(written(required.from))
    else if (first && (!admitted || first.login === 'unknown')) rules.gaps.push(first.diagnosis.summary)
  }
  return rules
}

/** For any client outside if its address does not matter, and otherwise for one address of each kind. */
async function answersByClient(
  input: Input,
  question: Question,
  options: ExplainOptions,
): Promise<readonly { readonly from: string; readonly diagnosis: Diagnosis }[]> {
  const ask = (clients: readonly string[]): ReturnType<typeof answersByClient> =>
    Promise.all(
      clients.map(async (from) => ({
        from,
        diagnosis: await explainVerdict(input, { ...question, from, credentials: ['all'] }, options),
      })),
    )
  const outside = await ask([''])
  const first = outside[0]?.diagnosis.verdict === 'fails' ? [...outside, ...(await ask(privateAddresses))] : outside
  const lists = first.flatMap(({ diagnosis }) => diagnosis.hops.flatMap(({ ranges }) => (ranges ? [ranges] : [])))
  if (lists.length === 0) return first
  // Behind an internal load balancer, only a private address shows that a list denies.
  const isInternal = (await ask([outsideAddress]))[0]?.diagnosis.hops.every(({ stage }) => stage !== 'route')
  return ask(addressesAround(isInternal ? [...lists, privateAddresses] : lists))
}
