// Reads the nginx.conf of a running ingress-nginx for `ingress compare`, which simulates the same sample requests
// against that file and against Kubewire's configuration. This module parses the file and infers the version.

import { printProblem } from '@kubewire/kube-model'
import { parseConfig, type SourceNode } from '@kubewire/nginx-gen'
import { effectiveDirectives, httpDirectives, sourceTree } from '@kubewire/nginx-gen/internal'
import { InputError } from '../errors.ts'
import type { DumpFile } from './comparison.ts'
import { controllerRewriteCall, withSimulatableLua } from './controller-lua.ts'

/**
 * Parses the file. Directives that call ingress-nginx's Lua files become Lua blocks, which the simulator passes to
 * `simulateIngressNginxLua`.
 *
 * @throws InputError if the file is truncated, or was not written by ingress-nginx
 */
export function readNginxConf({ text, fileName }: DumpFile): readonly SourceNode[] {
  const { value: tree, problems } = parseConfig(text, fileName)
  const error = problems.find(({ severity }) => severity === 'error')
  if (error !== undefined)
    throw new InputError(`cut off, or no nginx.conf: ${printProblem({ ...error, fallback: '' })}`)
  const nodes = sourceTree(tree).flatMap(withSimulatableLua)
  const serverContents = httpServersOf(nodes).flatMap(({ children }) => children)
  const hasControllerLua = serverContents.some(({ children }) =>
    children.some(({ code }) => code?.includes(controllerRewriteCall)),
  )
  if (!hasControllerLua)
    throw new InputError(
      `${fileName}: expected the nginx.conf of ingress-nginx, found no location that runs its Lua code`,
    )
  return nodes
}

/** Infers the range of ingress-nginx versions that could have generated the file. `until` is exclusive. */
export function inferVersionRange(nodes: readonly SourceNode[]): {
  readonly name: string
  readonly since: string
  readonly until?: string
} {
  const hasDirective = (predicate: (node: SourceNode) => boolean, level = nodes): boolean =>
    level.some((node) => predicate(node) || hasDirective(predicate, node.children))
  // Before 1.12, the settings were passed as a Lua table: `lua_ingress.rewrite({…})`.
  if (!hasDirective(({ code = '' }) => code.includes(`${controllerRewriteCall}{`)))
    return hasDirective(({ args }) => args[0] === 'X-Original-Forwarded-Host')
      ? { name: '1.13 or later', since: '1.13' }
      : { name: '1.12', since: '1.12', until: '1.13' }
  // The template lost its AJP support in 1.9, and has the `http2` directive since 1.10.
  if (hasDirective(({ name }) => name === 'ajp_temp_path')) return { name: '1.8', since: '1.8', until: '1.9' }
  const since = hasDirective(({ name }) => name === 'http2') ? '1.10' : '1.9'
  return { name: `${since} to 1.11`, since, until: '1.12' }
}

/** Returns the `server` blocks inside the `http` block. */
export function httpServersOf(nodes: readonly SourceNode[]): readonly SourceNode[] {
  return effectiveDirectives([httpDirectives(nodes)], 'server')
}
