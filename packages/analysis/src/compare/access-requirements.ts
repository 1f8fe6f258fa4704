// Reads from a parsed nginx.conf what a client needs to be admitted: a source address, a client certificate, a password
// or external authentication.
//
// `levels` are the contents of the blocks that apply to a request, outermost first: `http`, `server`, then the matched
// locations.

import type { SimulatedRequest, SourceNode, Trace } from '@kubewire/nginx-gen'
import type { AddressFilter } from '../diff/evaluate/access-path.ts'
import type { AuthRequirement } from '../engine/clients/client.ts'
import { directivesNamed, firstArgumentOf, subrequestUrl } from './config-lookup.ts'
import type { BlockLevels } from './directives.ts'

/** nginx uses only the `allow` and `deny` directives of the innermost block that has any. */
export function addressFilterOf(levels: BlockLevels): AddressFilter {
  const hasAccessRules = (level: readonly SourceNode[]): boolean =>
    ['allow', 'deny'].some((name) => directivesNamed(level, name).length > 0)
  const innermost = levels.findLast(hasAccessRules) ?? []
  const ranges = (name: string): readonly string[] =>
    directivesNamed(innermost, name).flatMap(({ args }) => args.filter((range) => range !== 'all'))
  return { allowed: ranges('allow'), denied: ranges('deny') }
}

/**
 * A pseudo-directive that replaces the `if` which checks the subject of a client certificate. The simulator ignores it,
 * so the request continues, and `certificateRequirements` reports it as a requirement.
 */
const subjectCheckDirective = 'certificate_name'

export function withoutSubjectCheck(node: SourceNode): SourceNode {
  const [variable, operator, pattern = ''] = node.args
  const isCheck = node.name === 'if' && variable === '$ssl_client_s_dn' && operator === '!~'
  return isCheck ? { ...node, name: subjectCheckDirective, args: [pattern], children: [] } : node
}

export function certificateRequirements({ scheme }: SimulatedRequest, levels: BlockLevels): readonly AuthRequirement[] {
  const name = firstArgumentOf(levels, subjectCheckDirective)
  if (name !== undefined) return [{ kind: 'client certificate', accepts: [name] }]
  const isRequired = scheme === 'https' && firstArgumentOf(levels, 'ssl_verify_client') === 'on'
  return isRequired ? [{ kind: 'client certificate', accepts: ['a certificate'] }] : []
}

/** Returns the password and external authentication checks that the request had to pass. */
export function authRequirements(
  { steps, variables }: Trace,
  levels: BlockLevels,
  satisfiesAny: boolean,
): readonly AuthRequirement[] {
  const accessSteps = steps.filter(({ phase }) => phase === 'access')
  // With `satisfy any`, a client whose address is allowed needs no authentication.
  if (satisfiesAny && accessSteps.some(({ node }) => node?.name === 'allow')) return []
  const accessDirective = (...names: readonly string[]) =>
    accessSteps.find(({ node }) => names.includes(node?.name ?? ''))?.node
  const needsPassword =
    accessDirective('auth_basic') !== undefined || (firstArgumentOf(levels, 'auth_digest') ?? 'off') !== 'off'
  const requirements: AuthRequirement[] = []
  if (needsPassword) requirements.push({ kind: 'basic authentication', accepts: ['a password'] })
  const subrequest = accessDirective('auth_request', 'access_by_lua_block')
  if (subrequest !== undefined) {
    const path = subrequest.name === 'auth_request' ? subrequest.args[0] : variables['auth_path']
    requirements.push({ kind: 'external authentication', accepts: [subrequestUrl(levels, path)] })
  }
  return requirements
}
