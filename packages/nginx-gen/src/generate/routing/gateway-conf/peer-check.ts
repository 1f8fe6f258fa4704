// Renders the check of the connection's peer against `allow` and `deny` directives, for ports with `checksPeer`. The
// source ranges in the routing table are checked by lua/kubewire/route_data.lua.
//
// nginx's access module sees only the address that the realip module has taken from a header. So each settings class
// with such directives gets a copy that begins with `deny all`, and the router chooses that copy for a denied peer.
// Unlike a plain 403, the copy still admits a client that authenticates under `satisfy any`.

import type { Cidr } from '@kubewire/kube-model'
import { hashText } from '../../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, literal } from '../../../language/syntax/node.ts'
import { type PlainNode, plainTree } from '../../../language/syntax/plain.ts'
import { snippetDirectives } from '../../../language/syntax/snippet.ts'
import { parseRanges } from '../../../read/annotations/address-lists.ts'
import type { Settings } from '../../../read/config-map/registry.ts'
import { type ClientAddressSource, passthroughHidesClient } from '../../nginx-conf/real-ip.ts'
import type { SettingsClass } from '../classes/settings-class.ts'

/** The directives that the servers of ports with `checksPeer` need, in `http` and in each server. */
type PeerCheck = Record<'http' | 'server', readonly ConfigNode[]>

/** Sets `$gateway_peer`, which turns the check on for a request. It must run before the router. */
export function renderPeerVariable(source: ClientAddressSource): ConfigNode {
  const peer = passthroughHidesClient(source) ? '$kubewire_realip_remote_addr' : '$realip_remote_addr'
  return directive('set', '$gateway_peer', peer)
}

/** For each `@class-HASH` with access rules, renders `@class-HASH-denied` and the variable `$gateway_deny_HASH`. */
export function renderPeerCheck(classes: readonly SettingsClass[], settings: Settings): PeerCheck {
  const blocked = settings['block-cidrs'].map((range) => ({ name: 'deny', args: [range] }))
  // A block inherits access rules only if it has none of its own.
  const inherited = [
    accessRulesOf(snippetDirectives(settings['server-snippet'])),
    [...blocked, ...accessRulesOf(snippetDirectives(settings['http-snippet']))],
  ]
  const geoBlocks = new Map<string, ConfigNode>()
  const http: ConfigNode[] = []
  const server: ConfigNode[] = []
  for (const { name, location } of classes.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const children = location.kind === 'block' ? location.children : []
    const rules = [accessRulesOf(plainTree(children)), ...inherited].find(({ length }) => length > 0)
    if (rules === undefined) continue
    // With `variables-hash-bucket-size: 64`, the name of a variable has at most 46 characters.
    const variable = `$gateway_rules_${hashText(JSON.stringify(rules))}`
    if (!geoBlocks.has(variable))
      geoBlocks.set(variable, block('geo', ['$gateway_peer', variable], geoEntriesOf(rules)))
    http.push(block('map', [literal(''), name.replace('@class-', '$gateway_deny_')], [directive('default', variable)]))
    server.push(block('location', [`${name}-denied`], [directive('deny', 'all'), ...children]))
  }
  return { http: [...geoBlocks.values(), ...http], server }
}

function accessRulesOf(nodes: readonly PlainNode[]): readonly PlainNode[] {
  return nodes.filter(({ name }) => name === 'allow' || name === 'deny')
}

/**
 * Returns entries with the value 1 for denied addresses. Among access rules the first match decides, but in `geo` the
 * longest prefix does, so a range inside an earlier one is omitted.
 */
function geoEntriesOf(rules: readonly PlainNode[]): readonly ConfigNode[] {
  const entries: ConfigNode[] = []
  const earlier = new Set<string>()
  const prefixLengths = new Set<number>()
  const prefixOf = ({ family, first }: Cidr, bits: number): string =>
    `${family} ${first >> BigInt((family === 4 ? 32 : 128) - bits)}/${bits}`
  for (const { name, args } of rules) {
    const isDenied = name === 'deny' ? 1 : 0
    for (const cidr of parseRanges(args[0] === 'all' ? ['0.0.0.0/0', '::/0'] : args)) {
      if ([...prefixLengths].some((bits) => bits <= cidr.bits && earlier.has(prefixOf(cidr, bits)))) continue
      earlier.add(prefixOf(cidr, cidr.bits))
      prefixLengths.add(cidr.bits)
      entries.push(directive(cidr.text, isDenied))
    }
  }
  return entries
}
