// Turns the rendered settings of a location into a settings class: a named location that all routes with equal settings
// share, and to which the Lua router passes their requests.
//
// Values that belong to a single route are replaced by variables, and are stored with the route in the routing
// table. Routes that differ only in such values share a class, so changing the values needs no reload.
//
// The code that renders an annotation marks such a per-route argument with a `carrier`, which says how the value
// reaches the class. In `rewrite ^/app/(.*) /$1`:
//
// - The regex has a carrier of the kind `matched`. The router matches it, so the class gets `^` instead.
// - The target `/$1` has a carrier of the kind `variable`, with the variable's `name`, and with the regex as `pattern`
//   because it uses that regex's groups. The router computes the value, and the class gets the variable.
//
// Old and new classes coexist in nginx.conf, so anything that a class defines outside its location, such as a zone or
// an upstream, must be named after its content.

import { hashText } from '../../../language/encoding/hash.ts'
import {
  block,
  type ConfigNode,
  directive,
  literal,
  type PerRouteMarker,
  regex,
  type TextArgument,
  word,
} from '../../../language/syntax/node.ts'
import { mapTextArguments } from '../../../language/syntax/replace-texts.ts'
import type { RenderedSettings } from '../../nginx-conf/render-model.ts'
import { contentKey } from '../gateway-entries/gateway-keys.ts'
import { parseTemplate } from '../table/template.ts'
import { maxBodyBytes } from './max-body-bytes.ts'

/**
 * A named location that routes with equal settings share, with the directives that it needs in the `server` and `http`
 * blocks.
 */
export interface SettingsClass {
  /** `@class-` followed by a hash of the class's contents. */
  readonly name: string
  readonly location: ConfigNode
  readonly server: readonly ConfigNode[]
  readonly http: readonly ConfigNode[]
  /** The maximum request body size in bytes, or 0 for no limit. */
  readonly maxBodyBytes: number
}

/** An argument that is stored with the route instead of in the class. The router assigns it to `variable`. */
export interface PerRouteArgument {
  readonly variable: string
  readonly text: TextArgument
  /** The regex whose capture groups the text refers to, if any. */
  readonly pattern: string | undefined
}

/** The settings of a location, split into the shared class and the values that are stored with the route. */
export interface SplitSettings {
  readonly settingsClass: SettingsClass
  readonly perRouteArguments: readonly PerRouteArgument[]
  /**
   * The settings that Lua applies to the route, such as source ranges and timeouts (`RouteData`). `text` is their JSON,
   * and `key` identifies it in the routing table.
   */
  readonly data: { readonly key: string; readonly text: string } | undefined
}

/**
 * The names of the variables that the router sets to make a settings class respond immediately: `slash` holds the
 * target of a 301 redirect that adds a trailing slash, and `tooLarge` causes a 413. With one server block per host,
 * nginx itself sends these responses while it selects the location.
 */
export const earlyResponseVariables = { slash: 'route_slash', tooLarge: 'route_too_large' } as const

/**
 * Splits the settings of a location into its class and the values that are stored with the route. `settings.body` has
 * the location's own directives; `settings.server` and `settings.http` have those that it needs in these blocks.
 *
 * @param enclosingDirectives - those of the `http` and `server` blocks, for an inherited `client_max_body_size`
 */
export function splitSettings(settings: RenderedSettings, enclosingDirectives: readonly ConfigNode[]): SplitSettings {
  const perRouteArguments: PerRouteArgument[] = []
  const restrictions = moveRestrictionsOf(settings)
  // Returns the argument as the class has it, and adds it to `perRouteArguments` if it moves to the routing table.
  const extractPerRouteArgument = (text: TextArgument): TextArgument => {
    const { carrier } = text
    if (carrier === undefined || staysInClass(text, carrier, restrictions)) return withoutCarrier(text)
    // The router has already matched the regex, so the class needs only a pattern that always matches.
    if (carrier.kind === 'matched') return regex('^')
    const { name, pattern } = carrier
    if (!perRouteArguments.some(({ variable }) => variable === name))
      perRouteArguments.push({ variable: name, text: withoutCarrier(text), pattern })
    return word(`$${name}`)
  }
  const body = settings.body.map((node) => mapTextArguments(node, extractPerRouteArgument))
  const server = settings.server.map((node) => mapTextArguments(node, extractPerRouteArgument))
  // Each empty map declares a variable that the router sets.
  const variableDeclarations = perRouteArguments.map(({ variable }) =>
    block('map', [literal(''), `$${variable}`], [directive('default', literal(''))]),
  )
  const http = [...variableDeclarations, ...settings.http]
  const name = `@class-${hashText(JSON.stringify([body, server, http]))}`
  const location = block('location', [name], [...renderEarlyResponses(), ...body])
  const dataJson = settings.data && JSON.stringify(settings.data)
  return {
    data: dataJson === undefined ? undefined : { key: contentKey(dataJson), text: dataJson },
    settingsClass: {
      name,
      location,
      server,
      http,
      maxBodyBytes: maxBodyBytes([...enclosingDirectives, ...settings.body]),
    },
    perRouteArguments,
  }
}

function renderEarlyResponses(): readonly ConfigNode[] {
  return [
    block('if', [`$${earlyResponseVariables.tooLarge}`], [directive('return', 413)]),
    block('if', [`$${earlyResponseVariables.slash}`], [directive('return', 301, `$${earlyResponseVariables.slash}`)]),
  ]
}

/** The properties of a location that keep some per-route arguments from moving to the routing table. */
interface MoveRestrictions {
  /** Whether a user's snippet has `set` or `if`, and so may change any variable after the router has run. */
  readonly setsVariables: boolean
  /** Whether regexes stay in the class. A regex and the texts that use its capture groups all move or all stay. */
  readonly keepsPatterns: boolean
}

function moveRestrictionsOf(settings: RenderedSettings): MoveRestrictions {
  // A `raw` node is the text of a snippet.
  const setsVariables = settings.body.some((node) => node.kind === 'raw' && /\b(?:set|if)\b/.test(node.text))
  return { setsVariables, keepsPatterns: setsVariables || mustKeepPattern(settings) }
}

/** Reports whether a per-route argument cannot move to the routing table. */
function staysInClass(
  text: TextArgument,
  carrier: PerRouteMarker,
  { setsVariables, keepsPatterns }: MoveRestrictions,
): boolean {
  const isRegexOrUsesGroups = carrier.kind === 'matched' || carrier.pattern !== undefined
  if (isRegexOrUsesGroups) return keepsPatterns
  if (!hasOnlyFinalVariables(text)) return true
  // An `interpolated` argument may contain variables, which a snippet could still change.
  return setsVariables && text.kind === 'interpolated'
}

// Reports whether all variables in a text have their final value when the router runs. The router expands per-route
// texts before the class runs, so a text with any other variable must stay in the class.
function hasOnlyFinalVariables({ kind, text }: TextArgument): boolean {
  if (kind !== 'interpolated') return true
  return parseTemplate(text).every(
    (part) => typeof part === 'string' || 'group' in part || isFinalVariable(part.variable),
  )
}

// Reports whether a variable already has its final value when the router runs, as request headers and cookies do.
function isFinalVariable(name: string): boolean {
  if (/^(?:http|cookie)_/.test(name)) return true
  return /^(?:host|best_http_host|scheme|request_uri|request_method|subdomain|namespace|ingress_name|service_name|service_port|location_path)$/.test(
    name,
  )
}

// Reports whether some text that uses capture groups must stay in the class. If so, the regex stays there too, along
// with all other texts that use its groups.
function mustKeepPattern({ body, server }: RenderedSettings): boolean {
  let mustKeep = false
  // `mapTextArguments` only serves to visit each argument here.
  for (const node of [...body, ...server]) {
    mapTextArguments(node, (text) => {
      const { carrier } = text
      if (carrier?.kind === 'variable' && carrier.pattern !== undefined) {
        // nginx splits the query string from a rewrite target when it reads the configuration, so a `?` cannot come
        // from a variable.
        mustKeep ||= !hasOnlyFinalVariables(text) || text.text.includes('?')
      }
      return text
    })
  }
  return mustKeep
}

/** Returns the argument without its `carrier` mark. */
function withoutCarrier({ kind, text }: TextArgument): TextArgument {
  return { kind, text }
}
