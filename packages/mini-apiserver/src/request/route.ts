// Parses the path of an API request, such as `/apis/apps/v1/namespaces/default/deployments/web/scale`, into its group,
// version, namespace, resource, name and subresource.

/** A request for a collection, an object or a subresource. Absent parts are empty strings. */
export interface ResourceRoute {
  readonly kind: 'resource'
  readonly group: string
  readonly version: string
  readonly namespace: string
  /** The resource, such as `deployments`. */
  readonly plural: string
  readonly name: string
  readonly subresource: string
  /** True for the deprecated form of a watch, with `/watch/` in the path. */
  readonly isLegacyWatch: boolean
}

/** A non-resource request, such as discovery, health or OpenAPI. `path` has no trailing slash. */
export interface NonResourceRoute {
  readonly kind: 'plain'
  readonly path: string
}

/** Parses a URL path. Each segment is percent-decoded once, or kept as it is if its encoding is invalid. */
export function parseRoute(pathname: string): ResourceRoute | NonResourceRoute {
  const segments = pathname
    .split('/')
    .filter((segment) => segment !== '')
    .map(decodeSegment)
  const nonResourceRoute: NonResourceRoute = { kind: 'plain', path: `/${segments.join('/')}` }
  // The core group is served under `/api/VERSION`, and the other groups under `/apis/GROUP/VERSION`.
  const isCore = segments[0] === 'api'
  if (!isCore && segments[0] !== 'apis') return nonResourceRoute
  const group = isCore ? '' : (segments[1] ?? '')
  const version = segments[isCore ? 1 : 2] ?? ''
  let rest = segments.slice(isCore ? 2 : 3)
  // A path that ends before the resource, such as `/apis/apps/v1`, is a discovery request.
  if (rest.length === 0 || version === '') return nonResourceRoute
  const isLegacyWatch = rest[0] === 'watch' && rest.length > 1
  if (isLegacyWatch) rest = rest.slice(1)
  let namespace = ''
  // `/namespaces/x` is a Namespace and `/namespaces/x/status` its subresource, but `/namespaces/x/services` is a
  // collection in that namespace.
  if (rest[0] === 'namespaces' && rest.length > 2 && !namespaceSubresources.has(rest[2] ?? '')) {
    namespace = rest[1] ?? ''
    rest = rest.slice(2)
  }
  const [plural = '', name = '', ...subresource] = rest
  return {
    kind: 'resource',
    group,
    version,
    namespace,
    plural,
    name,
    subresource: subresource.join('/'),
    isLegacyWatch,
  }
}

const namespaceSubresources: ReadonlySet<string> = new Set(['status', 'finalize'])

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment)
  } catch {
    return segment
  }
}
