// Selects the response format from the `Accept` header. Parameters can request a conversion: for example,
// `application/json;as=Table;g=meta.k8s.io;v=v1` requests the kind Table of group (`g`) meta.k8s.io, version (`v`) v1.
// Source: apiserver `endpoints/handlers/negotiation`.

import { notAcceptable } from '../api-status.ts'

/** The format of a response: its media type, and whether objects are converted to a Table or to metadata. */
export interface ResponseFormat {
  readonly mediaType: 'application/json' | 'application/yaml'
  readonly convertTo: 'object' | 'Table' | 'PartialObjectMetadata' | 'PartialObjectMetadataList'
  /** The meta.k8s.io version of the Table or metadata document, `v1` or `v1beta1`. Empty if `convertTo` is `object`. */
  readonly metaVersion: string
}

interface AcceptClause {
  readonly type: string
  readonly parameters: ReadonlyMap<string, string>
}

const defaultFormat: ResponseFormat = { mediaType: 'application/json', convertTo: 'object', metaVersion: '' }

// The list in kube-apiserver's 406 messages. It includes protobuf, although this server never responds in protobuf.
const advertisedMediaTypes = ['application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf']

/**
 * Returns the first format in the `Accept` header that the server supports. Quality values (`q`) are ignored.
 *
 * @param isWatch - excludes YAML, which watches do not support
 * @throws ApiStatusError 406 if no format is supported. The message depends on whether a conversion was requested.
 */
export function negotiateResponseFormat(accept: string | undefined, isWatch: boolean): ResponseFormat {
  if (accept === undefined || accept.trim() === '') return defaultFormat
  const clauses = accept.split(',').map(parseAcceptClause)
  for (const clause of clauses) {
    const format = formatOf(clause, isWatch)
    if (format) return format
  }
  if (clauses.some(({ parameters }) => parameters.has('as'))) {
    throw notAcceptable(`only the following media types are accepted: ${advertisedMediaTypes.join(', ')}`)
  }
  throw notAcceptable(`406: Not Acceptable\n\nAvailable representations: ${advertisedMediaTypes.join(', ')}`)
}

/** Parses one clause of an `Accept` header into its media type and parameters. */
export function parseAcceptClause(text: string): AcceptClause {
  const [type = '', ...rest] = text.split(';').map((part) => part.trim())
  const parameters = new Map(
    rest.map((part) => {
      const at = part.indexOf('=')
      return [part.slice(0, at).toLowerCase(), part.slice(at + 1)] as const
    }),
  )
  return { type: type.toLowerCase(), parameters }
}

function formatOf({ type, parameters }: AcceptClause, isWatch: boolean): ResponseFormat | undefined {
  const mediaType = mediaTypeFor(type)
  if (mediaType === undefined || (mediaType === 'application/yaml' && isWatch)) return undefined
  const convertTo = parameters.get('as')
  if (convertTo === undefined) return { ...defaultFormat, mediaType }
  const metaVersion = parameters.get('v') ?? ''
  const isSupportedGroupVersion =
    parameters.get('g') === 'meta.k8s.io' && (metaVersion === 'v1' || metaVersion === 'v1beta1')
  if (!isSupportedGroupVersion) return undefined
  if (convertTo === 'Table' || convertTo === 'PartialObjectMetadata' || convertTo === 'PartialObjectMetadataList') {
    return { mediaType, convertTo, metaVersion }
  }
  return undefined
}

function mediaTypeFor(type: string): ResponseFormat['mediaType'] | undefined {
  if (type === '*/*' || type === 'application/*' || type === 'application/json') return 'application/json'
  return type === 'application/yaml' ? 'application/yaml' : undefined
}
