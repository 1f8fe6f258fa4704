// `kubewire ingress backends` lists each backend with its endpoints, balancing algorithm, affinity and canary settings,
// like `kubectl ingress-nginx backends`.

import { joinHostPort } from '@kubewire/kube-model'
import type { Backend, Model } from '@kubewire/nginx-gen'
import type { CliCommand } from '../command.ts'
import { UsageError } from '../exit-code.ts'
import { printTable } from '../output/print-table.ts'
import { defineIngressModelCommand } from './ingress-model-command.ts'

/**
 * The command builds the ingress controller's `Model` (its routes and backends) from the input, and passes it to
 * `printText` or `toJson`, depending on the output format. The optional NAME argument selects one backend.
 */
export const command: CliCommand = defineIngressModelCommand({
  usage: '[NAME] -f FILE [flags]',
  takesArguments: true,
  flags: {},
  printText: (model, name) =>
    printTable(
      ['name', 'service', 'balancing', 'canary', 'endpoints'],
      selectBackends(model, name).map((backend) => [
        backend.name,
        backend.service === undefined ? '-' : `${backend.service.namespace}/${backend.service.name}:${backend.port}`,
        balancingOf(backend),
        canaryOf(backend),
        backend.endpoints.map(({ address, port }) => joinHostPort(address, port)).join(',') || 'none',
      ]),
    ),
  emptyMessage: 'no backend',
  toJson: selectBackends,
})

function selectBackends({ backends }: Model, name: string | undefined): readonly Backend[] {
  const wanted = backends.filter((backend) => name === undefined || backend.name === name)
  if (wanted.length > 0 || name === undefined) return wanted
  throw new UsageError(
    `expected one of ${backends.map((backend) => backend.name).join(', ')}, found ${JSON.stringify(name)}`,
  )
}

function balancingOf({ balancing, affinity }: Backend): string {
  const algorithm = balancing.kind === 'hash' ? `hash of ${balancing.key}` : balancing.kind
  return affinity === undefined ? algorithm : `${algorithm}, cookie ${affinity.cookieName}`
}

/** Returns the `canary` column: for a canary, what selects it; for a main backend, the name of its canary. */
function canaryOf({ canary, alternatives }: Backend): string {
  // `alternatives` has the names of a main backend's canaries. Only the first of them receives traffic.
  if (canary === undefined) return alternatives.length === 0 ? '-' : `has ${alternatives[0]}`
  const criteria = [
    ...(canary.header === undefined ? [] : [`header ${canary.header}`]),
    ...(canary.cookie === undefined ? [] : [`cookie ${canary.cookie}`]),
    ...(canary.weight === 0 ? [] : [`weight ${canary.weight} of ${canary.weightTotal}`]),
  ]
  return criteria.join(', ') || 'weight 0'
}
