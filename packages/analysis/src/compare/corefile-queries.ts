// Derives the sample queries of `kubewire dns compare` from the names that appear in a Corefile and its hosts files.

import { rrType } from '@kubewire/dns-core'
import type { Directive } from '@kubewire/dns-core/corefile'
import { typeName } from '@kubewire/dns-core/internal'
import { parseIp } from '@kubewire/kube-model'
import type { MountedFiles } from '../cluster/corefile.ts'
import { regexExample } from '../layers/regex-example.ts'
import { nonexistentLabel, reverseNameOf, type SampleQuery } from './sample-query.ts'

/**
 * Returns queries for the names in the arguments of `hosts`, `rewrite`, `template`, `file`, `forward` or `acl`. A
 * regular expression is replaced by one name that matches it.
 */
export function directiveQueries(
  { name: { text: plugin }, args, block = [] }: Directive,
  files: MountedFiles,
): readonly SampleQuery[] {
  const tokens = [...args, ...block.flatMap((line) => [line.name, ...line.args])].map(({ text }) => text)
  // A and AAAA, and any record type that the directive mentions.
  const types = [
    rrType.A,
    rrType.AAAA,
    ...Object.values(rrType).filter((type) => type !== rrType.ANY && tokens.includes(typeName(type))),
  ]
  // The first argument of `hosts` is the path of its hosts file.
  if (plugin === 'hosts') return hostsQueries(String(files[tokens[0] ?? ''] ?? ''), block, types)
  if (!['rewrite', 'template', 'file', 'forward', 'acl'].includes(plugin)) return []
  return tokens.flatMap((token) => {
    const isRegex = /[\\^$(*]/.test(token)
    const example = isRegex ? exampleNameMatching(token) : token
    // Also query a subdomain, to test whether the rule matches by suffix.
    return tokenQueries(example, types).flatMap((one) => [
      one,
      { ...one, name: `${nonexistentLabel}.${one.name}`, isConfiguredName: false },
    ])
  })
}

/** Returns queries for every name, and the reverse name of every address, in a hosts file and the inline entries. */
function hostsQueries(fileText: string, block: readonly Directive[], types: readonly number[]): readonly SampleQuery[] {
  const fileTokens = fileText.replaceAll(/#.*/g, '').split(/\s+/)
  const inlineTokens = block.flatMap((line) => (parseIp(line.name.text) ? [line.name, ...line.args] : []))
  return [...fileTokens, ...inlineTokens.map(({ text }) => text)].flatMap((token) => {
    const name = reverseNameOf(token)
    // The final dot lets `domainNameIn` accept a name with a single label.
    return name ? { name, type: rrType.PTR, isClusterRecord: false } : tokenQueries(token.replace(/\.?$/, '.'), types)
  })
}

/**
 * Returns a name that matches a regular expression of the Corefile, which uses Go's syntax. Named groups are converted
 * to JavaScript's syntax, and `.*` and `[…]*` are made to match at least once so that the name has no empty label.
 */
function exampleNameMatching(goRegex: string): string {
  return regexExample(goRegex.replaceAll('(?P<', '(?<').replaceAll(/(?<=[.\]])\*/g, '+'))
}

export function tokenQueries(token: string, types: readonly number[]): readonly SampleQuery[] {
  const name = domainNameIn(token)
  const isConfiguredName = !name?.endsWith('.arpa.')
  return name === undefined ? [] : types.map((type) => ({ name, type, isClusterRecord: false, isConfiguredName }))
}

/**
 * Returns the fully qualified domain name in a Corefile token, if it has one. For example, `dns://Example.org:53`
 * gives `example.org.`. The token must contain a dot or a colon, which distinguishes names from keywords.
 */
export function domainNameIn(token: string): string | undefined {
  const name = /^(?=.*[.:])(?:dns:\/\/)?\.?((?:[\w-]{1,63}\.)*[a-z][\w-]{0,62})\.?(?::\d+)?$/i.exec(token)?.[1]
  // Leave room for `nonexistentLabel` as a prefix within the length limit of a DNS name.
  return name === undefined || name.length + nonexistentLabel.length > 250 ? undefined : `${name.toLowerCase()}.`
}
