// Statically checks a configuration tree: directive names, allowed contexts, numbers and lengths of arguments, and the
// syntax of variables. It runs nothing and opens no file, so the admission webhook can use it on untrusted input.

import type { ObjectRef, Problem } from '@kubewire/kube-model'
import { quoteFound } from '@kubewire/kube-model'
import type { NginxProblemCode } from '../../problem-codes.ts'
import type { ArgumentPosition } from './argument-position.ts'
import { byteLength } from './byte-length.ts'
import {
  type DirectiveRule,
  directiveRule,
  expandsVariables,
  isKeyValueBlock,
  type NginxContext,
} from './directives.ts'
import type { Argument, Block, ConfigNode, ConfigTree, Directive, LuaBlock, Origin } from './node.ts'
import { argumentText } from './quote.ts'

/**
 * Returns a problem for each error that the static checks find. A problem's object is the Kubernetes object that the
 * node was generated from (its `origin`), if it has one.
 *
 * An empty result does not guarantee that `nginx -t` accepts the file, because snippets (`raw` nodes), files, addresses
 * and regexes are not checked.
 *
 * @returns problems with code `NGX_CONFIG_DIRECTIVE`
 * @see `ngx_conf_handler` in nginx 1.22, which checks directives in the same way
 */
export function checkConfig(tree: ConfigTree): readonly Problem[] {
  const problems: Problem[] = []
  checkChildren(tree, { context: contexts.main, name: '' }, problems)
  return problems
}

// nginx reads the file through a buffer of 4096 bytes, and each argument must fit into it (NGX_CONF_BUFFER).
const maxArgumentBytes = 4096

/** The letters that `DirectiveRule.contexts` uses for the nginx contexts. */
const contexts = {
  main: 'M',
  events: 'E',
  http: 'H',
  server: 'S',
  location: 'L',
  ifInServer: 'J',
  ifInLocation: 'I',
  limitExcept: 'X',
  upstream: 'U',
  stream: 'T',
  streamServer: 'V',
  streamUpstream: 'W',
} as const

type Report = (message: string) => void

interface EnclosingBlock {
  readonly context: NginxContext
  /** The block's directive name. It is empty at the top level of the file. */
  readonly name: string
  /**
   * The Kubernetes object behind the nearest enclosing block that has one. A problem in a node without an `origin`,
   * such as a node that several locations share, is attributed to it.
   */
  readonly origin?: Origin
}

function checkChildren(nodes: ConfigTree, parent: EnclosingBlock, problems: Problem[]): void {
  for (const node of nodes) {
    if (node.kind === 'directive' || node.kind === 'block') checkNode(node, parent, problems)
    else if (node.kind === 'lua') checkLua(node, parent, problems)
  }
}

function checkNode(node: Directive | Block, parent: EnclosingBlock, problems: Problem[]): void {
  const report = (message: string): number => problems.push(problemAt(node, message, parent.origin))
  checkArguments(node, parent.name, report)
  // The entries of `map` and similar blocks are not directives.
  if (isKeyValueBlock(parent.name)) return
  // `server` is a block in `http` and `stream`, but a simple directive in an upstream.
  const isInUpstream = upstreamServerRule.contexts.includes(parent.context)
  const rule = node.name === 'server' && isInUpstream ? upstreamServerRule : directiveRule(node.name)
  if (rule === undefined) report(`unknown directive ${quoteFound(node.name)}`)
  else checkRule(node, rule, parent, report)
  if (node.kind === 'block') {
    const origin = node.origin ?? parent.origin
    const inside = { context: contextInside(node.name, parent.context), name: node.name }
    checkChildren(node.children, origin === undefined ? inside : { ...inside, origin }, problems)
  }
}

function checkRule(node: Directive | Block, rule: DirectiveRule, parent: EnclosingBlock, report: Report): void {
  if (!rule.contexts.includes(parent.context))
    report(`directive ${node.name} is not allowed in ${parent.name || 'main'}`)
  if (rule.isBlock !== (node.kind === 'block')) {
    report(rule.isBlock ? `directive ${node.name} needs a block` : `directive ${node.name} takes no block`)
  }
  const count = node.args.length
  if (count < rule.minArgs || count > rule.maxArgs) report(`directive ${node.name} does not take ${count} arguments`)
  else if (rule.isFlag) {
    const value = argumentText(node.args[0] as Argument, argumentPosition(node, 0, parent.name))
    if (!/^(?:on|off)$/i.test(value)) report(`directive ${node.name} takes "on" or "off"`)
  }
}

function checkArguments(node: Directive | Block, parent: string, report: Report): void {
  node.args.forEach((arg, index) => {
    const argPosition = argumentPosition(node, index, parent)
    const text = argumentText(arg, argPosition)
    if (byteLength(text) >= maxArgumentBytes) report(`argument of ${node.name} is longer than nginx reads (4 KiB)`)
    if (text.includes('\0')) report(`argument of ${node.name} holds a NUL character`)
    // An argument of `proxy_cookie_*` that starts with `~` is a regex, in which `$` is an anchor and not a variable.
    const isCookieRegex = node.name.startsWith('proxy_cookie_') && text.startsWith('~')
    if (!scriptedDirectives.has(node.name) || isCookieRegex) return
    if (expandsVariables(argPosition) && malformedVariable.test(text))
      report(`invalid variable name in ${quoteFound(text)}`)
  })
}

/** Matches a `$` without a variable name, or a `${` that is not closed. */
const malformedVariable = /\$(?!\{?\w)|\$\{\w*(?![\w}])/

// Directives in whose arguments nginx expands variables, and which therefore reject a `$` without a variable name. The
// syntax of variables is checked only in these.
const scriptedDirectives: ReadonlySet<string> = new Set([
  'add_header',
  'more_set_headers',
  'proxy_cookie_domain',
  'proxy_cookie_path',
  'proxy_pass',
  'proxy_set_header',
  'grpc_pass',
  'grpc_set_header',
  'fastcgi_param',
  'limit_req_zone',
  'limit_conn_zone',
  'return',
  'set',
  'auth_basic',
  'log_format',
])

const upstreamServerRule: DirectiveRule = {
  contexts: contexts.upstream + contexts.streamUpstream,
  minArgs: 1,
  maxArgs: Number.MAX_SAFE_INTEGER,
  isBlock: false,
  isFlag: false,
}

function checkLua(node: LuaBlock, parent: EnclosingBlock, problems: Problem[]): void {
  const { name } = node
  const rule = directiveRule(name)
  if (rule === undefined) problems.push(problemAt(node, `unknown directive ${quoteFound(name)}`, parent.origin))
  else if (!rule.contexts.includes(parent.context)) {
    problems.push(problemAt(node, `directive ${name} is not allowed in ${parent.name || 'main'}`, parent.origin))
  }
}

/** Returns the context of the directives in the block `name`, which itself is in the context `outer`. */
function contextInside(name: string, outer: NginxContext): NginxContext {
  const inStream = outer === contexts.stream
  switch (name) {
    case 'events':
    case 'http':
    case 'stream':
    case 'location':
      return contexts[name]
    case 'server':
      return inStream ? contexts.streamServer : contexts.server
    case 'upstream':
      return inStream ? contexts.streamUpstream : contexts.upstream
    case 'limit_except':
      return contexts.limitExcept
    case 'if':
      return outer === contexts.server ? contexts.ifInServer : contexts.ifInLocation
    default:
      return outer
  }
}

/** Describes where an argument is, which decides how it is escaped and whether nginx expands variables in it. */
function argumentPosition(node: Directive | Block, index: number, parent: string): ArgumentPosition {
  return { directive: node.name, index, parent }
}

function problemAt(node: ConfigNode, message: string, outer: Origin | undefined): Problem {
  const origin = ('origin' in node ? node.origin : undefined) ?? outer
  const object: ObjectRef = origin?.object ?? { kind: 'File', name: 'nginx.conf' }
  const base = {
    code: 'NGX_CONFIG_DIRECTIVE' satisfies NginxProblemCode,
    severity: 'error' as const,
    object,
    path: origin?.path ?? '',
    message,
    fallback: 'nginx would reject the configuration',
  }
  const position = 'position' in node ? node.position : undefined
  return position === undefined ? base : { ...base, position: { file: object.name, ...position } }
}
