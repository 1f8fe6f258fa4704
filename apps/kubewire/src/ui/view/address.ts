// Converts between the web UI's current view and the URL fragment, so that the view can be shared as a link.
//
// The view `path` shows a trace: the simulated path of a DNS query (`name`), a packet (`connection`), an HTTP request
// (`url`), or a whole connection from end to end (`explain`). Its fragment starts with that kind instead of `path`.

import type { ExplainTraceRequest, TraceRequest } from '../engine/trace-request.ts'

/**
 * A view of the UI. For a trace, `selectedCardId` is the ID of the selected box in the diagram (`at` in the fragment).
 */
export type PageLocation =
  | { readonly view: 'map' }
  | { readonly view: 'findings' }
  | { readonly view: 'path'; readonly traceRequest: TraceRequest; readonly selectedCardId: string }

/**
 * Returns the fragment, such as `#url?url=https%3A%2F%2Fshop.example.org%2F`. Fields with their default value are
 * omitted.
 */
export function printFragment(pageLocation: PageLocation): string {
  if (pageLocation.view !== 'path') return `#${pageLocation.view}`
  const { traceRequest, selectedCardId } = pageLocation
  const fields = new URLSearchParams()
  const add = (name: string, value: string, defaultValue = ''): void => {
    if (value !== defaultValue) fields.append(name, value)
  }
  switch (traceRequest.kind) {
    case 'explain':
      add('from', traceRequest.from)
      add('to', traceRequest.to)
      for (const header of traceRequest.headers ?? []) add('header', header)
      add('service', traceRequest.service ?? '')
      add('via', traceRequest.via ?? '')
      for (const id of traceRequest.backendIds ?? []) add('backend', id)
      add('end', traceRequest.endsAtPods ? 'pods' : '')
      add('guess', traceRequest.isGuess ? 'true' : '')
      break
    case 'name':
      add('name', traceRequest.name)
      add('type', traceRequest.type, 'A')
      add('client', traceRequest.client)
      break
    case 'connection':
      add('from', traceRequest.from)
      add('to', traceRequest.to)
      add('protocol', traceRequest.protocol)
      add('node', traceRequest.node)
      break
    case 'url':
      add('method', traceRequest.method, 'GET')
      add('url', traceRequest.url)
      for (const header of traceRequest.headers) add('header', header)
  }
  add('at', selectedCardId)
  return `#${traceRequest.kind}?${fields.toString()}`
}

/** Parses a fragment. An empty or unknown fragment gives the map view. */
export function parseFragment(hash: string): PageLocation {
  const [, viewName = '', query = ''] = /^#?([a-z]*)(?:\?(.*))?$/s.exec(hash) ?? []
  const fields = new URLSearchParams(query)
  const get = (name: string, defaultValue = ''): string => fields.get(name) ?? defaultValue
  const selectedCardId = get('at')
  switch (viewName) {
    case 'findings':
      return { view: 'findings' }
    case 'explain':
      return { view: 'path', selectedCardId, traceRequest: parseExplainFields(fields) }
    case 'name':
      return {
        view: 'path',
        selectedCardId,
        traceRequest: { kind: 'name', name: get('name'), type: get('type', 'A'), client: get('client') },
      }
    case 'connection':
      return {
        view: 'path',
        selectedCardId,
        traceRequest: {
          kind: 'connection',
          from: get('from'),
          to: get('to'),
          protocol: get('protocol'),
          node: get('node'),
        },
      }
    case 'url':
      return {
        view: 'path',
        selectedCardId,
        traceRequest: { kind: 'url', method: get('method', 'GET'), url: get('url'), headers: fields.getAll('header') },
      }
    default:
      return { view: 'map' }
  }
}

function parseExplainFields(fields: URLSearchParams): ExplainTraceRequest {
  const [headers, service, via] = [fields.getAll('header'), fields.get('service'), fields.get('via')]
  return {
    kind: 'explain',
    from: fields.get('from') ?? '',
    to: fields.get('to') ?? '',
    ...(headers.length > 0 && { headers }),
    ...(service && { service }),
    ...((via === 'loadBalancer' || via === 'nodePort') && { via }),
    ...(fields.has('backend') && { backendIds: fields.getAll('backend') }),
    ...(fields.get('end') === 'pods' && { endsAtPods: true }),
    ...(fields.has('guess') && { isGuess: true }),
  }
}
