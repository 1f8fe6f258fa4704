// The page prints the results of the commands' code, whose advice names command-line flags. This file rewords that
// advice for the page's fields, and for the flags of `kubewire ui`.

import type { ClusterDocument } from '../cluster-document.ts'

type Rewording = readonly [command: RegExp, page: string]

/** The advice for an input that an environment of kubewire.yaml describes. */
const environmentRewordings: readonly Rewording[] = [
  [/pass --complete/g, 'set complete: true in kubewire.yaml'],
  [/(?<=pass --reviewed [^;]*) --reviewed /g, ', '],
  [/pass --(private|reviewed) (\S+(?:(?<=,) \S+)*)/g, 'set $1: [$2] in kubewire.yaml'],
]

const rewordings: readonly Rewording[] = [
  [/pass it with --from ADDRESS/g, 'enter its address as the client'],
  [/ask with --from (a Pod|such an address)/g, 'enter $1 as the client'],
  // The page has no field for credentials.
  [/ask with --credentials none or --credentials all/g, 'try the request with and without a login'],
  [/, or ask with --credentials all/g, ''],
  [/pass it with -H '([^']*)'/g, "enter the header '$1'"],
  [/(put the name in the URL: \S+) --resolve \S+/g, '$1'],
  [/pass (--allow-downloads|--complete|--private|--reviewed|--[\w-]+=)/g, 'start kubewire ui with $1'],
  [/--client pod\/NAMESPACE\/NAME applies/g, 'a client such as pod/NAMESPACE/NAME applies'],
  [/\(--node selects another\)/g, '(the Node field selects another)'],
  [/ \(--node-address\)/g, ''],
  [/; (?:choose one with --gateway|use --gateway to trace .*)/g, ''],
  [/expected --from with /g, 'expected '],
  [/expected --from /g, 'expected a client such as '],
  [/expected --node with one of/g, 'expected one of the nodes'],
  [/expected --protocol /g, 'expected '],
  [/expected -H /g, 'expected a header such as '],
]

/** Returns the text with its advice reworded. */
export function rewordAdvice(text: string, { isEnvironment }: ClusterDocument): string {
  if (!/--|-H /.test(text)) return text
  return [...(isEnvironment ? environmentRewordings : []), ...rewordings].reduce(
    (result, [command, page]) => result.replaceAll(command, page),
    text,
  )
}

/** Returns a copy of JSON data in which every string is reworded. */
export function withPageAdvice<T>(value: T, document: ClusterDocument): T {
  return JSON.parse(JSON.stringify(value), (_, part) =>
    typeof part === 'string' ? rewordAdvice(part, document) : part,
  )
}
