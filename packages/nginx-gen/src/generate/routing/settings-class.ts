// A settings class: the settings part of locations, rendered once for all routes that share it, as a named location that
// the router enters. What belongs to one route only is taken out and replaced by the variable that carries it.

import { hashText } from '../../language/encoding/hash.ts'
import type { Carrier, ConfigNode, TextArgument } from '../../language/syntax/node.ts'
import { block, directive, literal, regex, word } from '../../language/syntax/node.ts'
import { replaceTexts } from '../../language/syntax/replace-texts.ts'
import type { RenderedSettings } from '../nginx-conf/render-model.ts'
import { sharedKey } from './gateway-entry.ts'
import { maxBodyBytes } from './max-body-bytes.ts'
import { parseTemplate } from './template.ts'

/** Settings that equal locations share, and what they need around them. */
export interface SettingsClass {
  /** `@class-…`, from a hash of all of it. */
  readonly name: string
  readonly location: ConfigNode
  readonly server: readonly ConfigNode[]
  readonly http: readonly ConfigNode[]
  /** Largest body that its locations take; 0 for any. */
  readonly maxBodyBytes: number
}

/** A text that travels with the route. */
export interface CarriedText {
  readonly variable: string
  readonly text: TextArgument
  /** Pattern whose groups the text names. */
  readonly pattern: string | undefined
}

/** The settings of a location, taken apart. */
export interface SplitSettings {
  readonly settingsClass: SettingsClass
  readonly carried: readonly CarriedText[]
  /** Its `RouteData` as an entry of the table. */
  readonly data: { readonly key: string; readonly text: string } | undefined
}

/** Variables of the answers that a class gives before anything else: nginx gives them while it looks for a location. */
export const earlyAnswers = { slash: 'route_slash', tooLarge: 'route_too_large' } as const

/**
 * Splits the settings part of a location into its class and what travels with the route.
 *
 * @param outer - what http and the server say already, for the size of bodies
 */
export function splitSettings(settings: RenderedSettings, outer: readonly ConfigNode[]): SplitSettings {
  const carried: CarriedText[] = []
  // A snippet may change any variable after the router has run.
  const setsVariables = settings.body.some((node) => node.kind === 'raw' && /\b(?:set|if)\b/.test(node.text))
  const keepsPatterns = setsVariables || usesUnsettledPattern(settings)
  const stands = (text: TextArgument): TextArgument => {
    const { carrier } = text
    if (carrier === undefined || staysInClass(text, carrier, keepsPatterns)) return bare(text)
    if (carrier.kind === 'matched') return regex('^')
    if (setsVariables && text.kind === 'interpolated') return bare(text)
    const { name, pattern } = carrier
    if (!carried.some(({ variable }) => variable === name)) carried.push({ variable: name, text: bare(text), pattern })
    return word(`$${name}`)
  }
  const body = settings.body.map((node) => replaceTexts(node, stands))
  const server = settings.server.map((node) => replaceTexts(node, stands))
  const declared = carried.map(({ variable }) =>
    block('map', [literal(''), `$${variable}`], [directive('default', literal(''))]),
  )
  const http = [...declared, ...settings.http]
  const name = `@class-${hashText(JSON.stringify([body, server, http]))}`
  const location = block('location', [name], [...renderEarlyAnswers(), ...body])
  const text = settings.data && JSON.stringify(settings.data)
  return {
    data: text === undefined ? undefined : { key: sharedKey(text), text },
    settingsClass: { name, location, server, http, maxBodyBytes: maxBodyBytes([...outer, ...settings.body]) },
    carried,
  }
}

function renderEarlyAnswers(): readonly ConfigNode[] {
  return [
    block('if', [`$${earlyAnswers.tooLarge}`], [directive('return', 413)]),
    block('if', [`$${earlyAnswers.slash}`], [directive('return', 301, `$${earlyAnswers.slash}`)]),
  ]
}

// The router fills texts before the class runs: what changes later must be read where it stands.
function isSettled({ kind, text }: TextArgument): boolean {
  if (kind !== 'interpolated') return true
  return parseTemplate(text).every(
    (part) => typeof part === 'string' || 'group' in part || isSettledName(part.variable),
  )
}

function isSettledName(name: string): boolean {
  if (/^(?:http|cookie)_/.test(name)) return true
  return /^(?:host|best_http_host|scheme|request_uri|request_method|subdomain|namespace|ingress_name|service_name|service_port|location_path)$/.test(
    name,
  )
}

// A pattern that one text keeps in the class is kept for all of them: they name its groups.
function usesUnsettledPattern({ body, server }: RenderedSettings): boolean {
  let found = false
  for (const node of [...body, ...server]) {
    replaceTexts(node, (text) => {
      const { carrier } = text
      if (carrier?.kind === 'variable' && carrier.pattern !== undefined) {
        // nginx splits the query off a rewrite target when it reads the configuration.
        found ||= !isSettled(text) || text.text.includes('?')
      }
      return text
    })
  }
  return found
}

function staysInClass(text: TextArgument, carrier: Carrier, keepsPatterns: boolean): boolean {
  if (carrier.kind === 'matched') return keepsPatterns
  return carrier.pattern === undefined ? !isSettled(text) : keepsPatterns
}

function bare({ kind, text }: TextArgument): TextArgument {
  return { kind, text }
}
