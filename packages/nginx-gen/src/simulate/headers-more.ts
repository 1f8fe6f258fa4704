// Source: headers-more 0.34 (ngx_http_headers_more_headers_out.c, ngx_http_headers_more_util.c).

import type { SourceNode } from './source-tree.ts'

interface HeadersMoreDirective {
  /** Lower-case names with their values. An empty value removes the header. */
  readonly headers: readonly (readonly [string, string])[]
  /** The statuses of `-s`. Without any, the directive applies to all. */
  readonly statuses: readonly number[]
  /** Whether it has another option, such as `-t` for content types. */
  readonly hasOtherOptions: boolean
}

/** Parses the arguments of `more_set_headers`, `more_clear_headers` or their counterparts for request headers. */
export function parseHeadersMore({ name, args }: SourceNode): HeadersMoreDirective {
  const headers: (readonly [string, string])[] = []
  const statuses: number[] = []
  for (const [index, arg] of args.entries()) {
    const option = args[index - 1]
    if (option === '-s') statuses.push(...(arg.match(/\d+/g) ?? []).map(Number))
    else if (option !== '-t' && !arg.startsWith('-')) {
      const [, header = '', value = ''] = /^\s*([^:\s]*)[^:]*:?(.*)$/s.exec(arg) ?? []
      if (header !== '') headers.push([header.toLowerCase(), name.startsWith('more_clear') ? '' : value])
    }
  }
  return { headers, statuses, hasOtherOptions: args.some((arg) => arg.startsWith('-') && arg !== '-s') }
}
