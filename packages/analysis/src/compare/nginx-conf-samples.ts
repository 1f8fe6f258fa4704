// Derives the hosts and paths of sample requests from the nginx.conf of a running ingress-nginx.

import type { SourceNode } from '@kubewire/nginx-gen'
import { effectiveDirectives } from '@kubewire/nginx-gen/internal'
import { ingressPathSample } from '../diff/samples/ingress-samples.ts'
import type { RuleSample } from '../diff/samples/sample-requests.ts'
import { httpServersOf } from './read-nginx-conf.ts'

/**
 * Returns a sample (a host with paths to request) for every server name and location, so that hosts and paths missing
 * from Kubewire's configuration are compared too. Named, internal and status locations are skipped.
 */
export function samplesFromNginxConf(nodes: readonly SourceNode[]): readonly RuleSample[] {
  return httpServersOf(nodes).flatMap(({ children }) => {
    const names = effectiveDirectives([children], 'server_name')
      .flatMap(({ args }) => args)
      .filter(isRequestableHost)
    const locations = effectiveDirectives([children], 'location').filter(
      (location) => !location.args[0]?.startsWith('@') && !location.children.some(isInternalOrStatus),
    )
    const locationArgs = locations.length === 0 ? [['/']] : locations.map(({ args }) => args)
    return names.map(hostOf).flatMap((host) => locationArgs.map((args) => locationSample(host, args)))
  })
}

/** Converts ingress-nginx's regular expression for a wildcard host back to `*.example.com`. Other names are kept. */
function hostOf(serverName: string): string {
  const wildcard = /^~\^\(\?<subdomain>\[\\w-\]\+\)(.*)\$$/
  return serverName.replace(wildcard, (_, rest: string) => `*${rest.replaceAll('\\', '')}`)
}

/** Returns the sample for a location with the arguments `[MODIFIER] PATH`. */
function locationSample(host: string, args: readonly string[]): RuleSample {
  const isRegex = args[0]?.startsWith('~') ?? false
  // A fixed value is enough, because `hasTls` only decides whether HTTP or HTTPS is sampled first.
  const hasTls = false
  return ingressPathSample(host, args.at(-1) ?? '/', isRegex, hasTls)
}

/** Excludes `www._`, which `from-to-www-redirect` generates for a rule without a host, and which no client sends. */
function isRequestableHost(name: string): boolean {
  return name !== 'www._'
}

function isInternalOrStatus({ name }: SourceNode): boolean {
  return name === 'internal' || name === 'stub_status'
}
