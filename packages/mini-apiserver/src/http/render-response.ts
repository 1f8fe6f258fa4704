// Renders the result of an API request as HTTP headers and body, in JSON or YAML, and compresses large bodies. Instead
// of whole objects, a client can request a Table (the rows that `kubectl get` prints) or only their metadata.

import type { OutgoingHttpHeaders } from 'node:http'
import { gzipSync } from 'node:zlib'
import type { ApiObject, JsonObject } from '@kubewire/kube-model/internal/api'
import { printYaml } from '@kubewire/kube-model/manifest'
import { notAcceptable } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { apiVersionOf } from '../kinds/kind-registry.ts'
import type { ResponseFormat } from '../request/negotiate.ts'
import type { ApiResponse, ResponseHeaders } from '../verbs/api-response.ts'
import { listDocument, type ObjectList } from '../verbs/list.ts'
import { serializeCached, serializeListItem } from './serialise.ts'
import { buildTable, type IncludeObject, toPartialObjectMetadata } from './table.ts'

/** A response that is ready to send. */
export interface RenderedResponse {
  readonly status: number
  readonly headers: OutgoingHttpHeaders
  readonly body: Uint8Array
}

/** The client's preferences for the response format. */
export interface ResponseRenderOptions {
  /** From the `Accept` header. `convertTo` is `object` for no conversion, or a kind such as `Table`. */
  readonly format: ResponseFormat
  /** From the `includeObject` query parameter: how much of each object a Table row contains. */
  readonly includeObject: IncludeObject
  readonly isPretty: boolean
  readonly acceptsGzip: boolean
  /** The current time, for the Age column of a Table. */
  readonly nowMs: number
}

/** Larger bodies are compressed if the client accepts gzip (apiserver `responsewriters`). */
const gzipThresholdBytes: number = 128 * 1024

/**
 * Renders any response other than a watch. An `object` or a `list` is converted if the
 * client requests that. A `document`, such as a `Status`, is never converted.
 */
export function renderResponse(
  response: Exclude<ApiResponse, { kind: 'watch' }>,
  options: ResponseRenderOptions,
): RenderedResponse {
  switch (response.kind) {
    case 'text':
      return encodeResponse(
        response.status,
        { 'content-type': 'text/plain; charset=utf-8', ...response.headers },
        response.text,
      )
    case 'empty':
      return encodeResponse(response.status, response.headers ?? {}, '')
    case 'document':
      return renderDocument(response.status, response.document, response.headers ?? {}, options)
    case 'object':
      return renderDocument(
        response.status,
        objectInFormat(response.object, response.apiKind, options),
        response.headers ?? {},
        options,
      )
    case 'list':
      return renderList(response.list, options)
  }
}

/** Prints a document as indented JSON, or as compact JSON followed by a newline. */
function printJson(document: JsonObject, isPretty: boolean): string {
  return isPretty ? JSON.stringify(document, null, 2) : `${JSON.stringify(document)}\n`
}

/**
 * Reports whether to indent JSON. The `pretty` query parameter decides. Without it, curl, Wget and browsers get
 * indented JSON (as in kube-apiserver's `isPrettyPrint`).
 */
export function wantsPretty(pretty: string | null, userAgent: string): boolean {
  if (pretty !== null) return pretty === '1' || pretty === 'true'
  return /^(curl|Wget|Mozilla)/.test(userAgent)
}

function objectInFormat(object: ApiObject, kind: ApiKind, options: ResponseRenderOptions): JsonObject {
  const { convertTo, metaVersion } = options.format
  if (convertTo === 'Table') {
    const metadata = { resourceVersion: object.metadata.resourceVersion ?? '' }
    return buildTable(kind, [object], metadata, { ...options, version: metaVersion, sendsColumnDefinitions: true })
  }
  if (convertTo === 'PartialObjectMetadataList') throw wrongFormatError('PartialObjectMetadataList', 'is not a list')
  return convertTo === 'PartialObjectMetadata' ? toPartialObjectMetadata(object, metaVersion) : object
}

// Renders a list. For speed, unconverted and unindented JSON is assembled from the cached JSON of the items.
function renderList(list: ObjectList, options: ResponseRenderOptions): RenderedResponse {
  const { format, isPretty, acceptsGzip } = options
  const canUseCachedJson = format.convertTo === 'object' && format.mediaType === 'application/json' && !isPretty
  if (!canUseCachedJson) return renderDocument(200, listInFormat(list, options), {}, options)
  const { apiKind, metadata, items } = list
  // Drop the closing brace, so that `items` can be appended.
  const head = JSON.stringify({ kind: apiKind.listKind, apiVersion: apiVersionOf(apiKind), metadata }).slice(0, -1)
  // In a Kubernetes list, only custom resources keep their `kind` and `apiVersion`. `serializeListItem` omits the two.
  const texts = items.map(apiKind.isCustom ? serializeCached : serializeListItem)
  return encodeResponse(
    200,
    { 'content-type': 'application/json' },
    `${head},"items":[${texts.join(',')}]}\n`,
    acceptsGzip,
  )
}

function listInFormat(list: ObjectList, options: ResponseRenderOptions): JsonObject {
  const { convertTo, metaVersion } = options.format
  const { apiKind, items, metadata } = list
  if (convertTo === 'Table')
    return buildTable(apiKind, items, metadata, { ...options, version: metaVersion, sendsColumnDefinitions: true })
  if (convertTo === 'PartialObjectMetadata')
    throw wrongFormatError('PartialObjectMetadata', `is a list (${apiKind.listKind})`)
  if (convertTo === 'PartialObjectMetadataList') {
    return {
      kind: 'PartialObjectMetadataList',
      apiVersion: `meta.k8s.io/${metaVersion}`,
      metadata,
      items: items.map((item) => toPartialObjectMetadata(item, metaVersion)),
    }
  }
  return listDocument(list)
}

function wrongFormatError(requested: string, mismatch: string): Error {
  return notAcceptable(`you requested ${requested}, but the requested object ${mismatch}`)
}

function renderDocument(
  status: number,
  document: JsonObject,
  headers: ResponseHeaders,
  { format, isPretty, acceptsGzip }: ResponseRenderOptions,
): RenderedResponse {
  const isYaml = format.mediaType === 'application/yaml'
  const text = isYaml ? printYaml(document) : printJson(document, isPretty)
  return encodeResponse(status, { 'content-type': format.mediaType, ...headers }, text, acceptsGzip)
}

/** Adds the default headers and encodes the body, which is compressed if it is large and the client accepts gzip. */
function encodeResponse(status: number, headers: ResponseHeaders, text: string, acceptsGzip = false): RenderedResponse {
  const allHeaders: OutgoingHttpHeaders = { 'cache-control': 'no-cache, private' }
  for (const [name, value] of Object.entries(headers)) allHeaders[name] = typeof value === 'string' ? value : [...value]
  const raw = Buffer.from(text, 'utf8')
  if (!acceptsGzip || raw.length <= gzipThresholdBytes) return { status, headers: allHeaders, body: raw }
  const vary = typeof allHeaders['vary'] === 'string' ? `${allHeaders['vary']}, Accept-Encoding` : 'Accept-Encoding'
  return { status, headers: { ...allHeaders, 'content-encoding': 'gzip', vary }, body: gzipSync(raw, { level: 1 }) }
}
