// `ingress compare`: the questions and the classifier of `diff`, with ingress-nginx's nginx.conf as the old side.

import { groupBy, printRef } from '@kubewire/kube-model'
import {
  type LuaPort,
  type Model,
  modelLua,
  renderConfig,
  type SimulatedRequest,
  sourceTree,
} from '@kubewire/nginx-gen'
import { askIngresses } from '@kubewire/nginx-gen/internal'
import type { AskRequest } from '../diff/answers/entrances.ts'
import { type JudgedRequest, judgeHost } from '../diff/judgement/judge-requests.ts'
import { printRequest } from '../diff/judgement/witness.ts'
import { type HostQuestions, sampleRequests, serverSamples } from '../diff/questions/sample-requests.ts'
import { isListed, outsideAddress, printClient } from '../engine/client.ts'
import { type Controller, findController } from '../input/find-controller.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { type Compared, type Comparison, comparisonOf, type Dump, same } from './comparison.ts'
import { type ConfigWay, configAsker, listenPort } from './config-ways.ts'
import { configSamples, readNginxConf, upstreamLua } from './read-nginx-conf.ts'

/** The running controller's nginx.conf, and its flags. */
export interface IngressCompareOptions {
  readonly config: Dump
  readonly flags?: IngressOptions
  /** Whether the input has only some of the Ingresses, so that other hosts are to be expected. */
  readonly isPartial?: boolean
  readonly progress?: (text: string) => void
}

const limits = [
  'endpoints, canaries, session affinity, certificates and SSL passthrough, which ingress-nginx keeps outside nginx.conf',
  'which passwords and certificate authorities are accepted',
  'headers, blocked user agents and referers, timeouts, rate limits, ModSecurity, and TCP and UDP services; kubewire audit covers those',
]

const stricter = 'docs/compat/ingress-nginx.md#stricter'

type Askers = readonly [
  running: (request: SimulatedRequest) => ConfigWay,
  ours: (request: SimulatedRequest) => ConfigWay,
]

/** @throws InputError when the file cannot be used */
export function compareIngress(
  input: Input,
  { config, flags, isPartial, progress }: IngressCompareOptions,
): Comparison {
  const running = readNginxConf(config)
  const controller = findController(input, flags ?? {})
  const model = controller.translation.value
  const askers: Askers = [
    configAsker(running, upstreamLua(model, listenPort(running, 'https'))),
    configAsker(sourceTree(renderConfig(model)), withEndpoints(model)),
  ]
  const hosts = sampleRequests([...serverSamples(model), ...(isPartial ? [] : configSamples(running))])
  const verdicts = hosts.flatMap((questions, at) => {
    progress?.(`host ${at + 1} of ${hosts.length}`)
    return compareHost(questions, askers, (judged) => verdictOn(judged, input, controller))
  })
  return comparisonOf('requests', verdicts, limits)
}

/** nginx.conf does not show that a backend has no endpoints, so our side must not either. */
function withEndpoints(model: Model): LuaPort {
  return (code, state) => {
    const effect = modelLua(model)(code, state)
    return effect?.kind === 'answer' && effect.fact === 'no-endpoints' ? undefined : effect
  }
}

/** One verdict for each request from each address. */
function compareHost(
  questions: HostQuestions,
  askers: Askers,
  verdictOf: (judged: JudgedRequest) => Compared,
): Compared[] {
  const keyOf = (request: SimulatedRequest, address = request.clientAddress): string =>
    `${printRequest(request).request}${address === outsideAddress ? '' : ` from ${address}`}`
  const sent = new Map<string, ConfigWay[]>()
  const recording =
    (ask: Askers[number]): AskRequest =>
    (request) => {
      const [key, found] = [keyOf(request), ask(request)]
      sent.set(key, [...(sent.get(key) ?? []), found])
      return new Map([['', [found.way]]])
    }
  const findings = groupBy(
    judgeHost(questions, [recording(askers[0]), recording(askers[1])], { isExact: true }),
    ({ request, client }) => keyOf(request, client.address),
  )
  return [...sent].map(([question, [theirs, ours]]) => {
    const cause = theirs?.doubt ?? ours?.doubt
    const [running = '', kubewire = ''] = [theirs, ours].map((one) => (one?.doubt ? 'not known' : one?.way.answer.text))
    if (cause !== undefined) return { verdict: 'not compared', cause, witness: { question, running, kubewire } }
    const [first] = findings.get(question) ?? []
    if (first !== undefined) return verdictOf(first)
    // No question may meet the condition, such as a method or a user agent.
    const rule = theirs?.snippetRules.find((one) => !ours?.snippetRules.some(({ text }) => text === one.text))
    if (rule === undefined) return same
    const witness = { question, running: `also has a condition on ${rule.variable}`, kubewire }
    return { verdict: 'not compared', cause: 'only nginx.conf has a rule for some of these requests', witness }
  })
}

function verdictOn(judged: JudgedRequest, input: Input, { translation }: Controller): Compared {
  const { request, client, old, now, finding } = judged
  const isPlainClient = client.address === outsideAddress && client.credentials.length === 0
  const question = `${printRequest(request).request}${isPlainClient ? '' : ` from ${printClient(client)}`}`
  const [running, kubewire] = old.text === now.text ? [finding.before, finding.after] : [old.text, now.text]
  const witness = { question, running, kubewire }
  const { decision } = askIngresses(
    translation.value,
    { ...request, clientAddress: client.address },
    translation.problems,
  )
  const [problem] = decision.kind === 'denied' && decision.by === 'problem' ? decision.problems : []
  if (problem !== undefined) {
    const told = {
      ...witness,
      kubewire: `${kubewire}: ${printRef(problem.object)} ${problem.path}: ${problem.message}`,
    }
    const lacksSecret = problem.missing?.kind === 'Secret' && !input.objects.some(({ kind }) => kind === 'Secret')
    return lacksSecret
      ? { verdict: 'not compared', cause: 'the input has no Secrets; read the cluster with --context', witness: told }
      : {
          verdict: 'different',
          cause: 'ingress-ts refuses where a setting is invalid',
          intended: stricter,
          witness: told,
        }
  }
  if (now.barrier === 'source ranges' && isListed(translation.value.settings['block-cidrs'], client.address))
    return { verdict: 'different', cause: 'block-cidrs also applies beside source ranges', intended: stricter, witness }
  return { verdict: 'different', cause: causeOf(judged), witness }
}

function causeOf({ old, now, finding: { section, protection, isDetail } }: JudgedRequest): string {
  if (protection !== undefined)
    return `${protection}: ${section === 'lostProtections' ? 'ingress-nginx' : 'ingress-ts'} is stricter`
  if (old.outcome !== now.outcome)
    return `only ${old.outcome === 'in' ? 'ingress-nginx' : 'ingress-ts'} leads to a backend`
  if (old.outcome === 'out') return 'another redirect or refusal'
  if (isDetail) return 'another setting'
  return old.text.split(' as ')[0] === now.text.split(' as ')[0] ? 'another rewrite' : 'another backend'
}
