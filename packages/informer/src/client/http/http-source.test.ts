import type { KubeObject } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import type { Resource } from '../../api/resource.ts'
import type { ListOptions, Scope, WatchOptions } from '../../api/source.ts'
import { ConfigMaps, Nodes } from '../../resources.ts'
import type { ApiHttpRequest, ApiHttpResponse } from './http-client.ts'
import { createHttpSource } from './http-source.ts'

const signal = new AbortController().signal

async function* bodyOf(text: string): AsyncGenerator<Buffer> {
  yield Buffer.from(text)
}

function sourceOf(
  answer: Partial<ApiHttpResponse> & { readonly text?: string } = {},
  resource: Resource<KubeObject> = ConfigMaps as Resource<KubeObject>,
  scope?: Scope,
) {
  const requests: ApiHttpRequest[] = []
  const client = {
    send: async (request: ApiHttpRequest): Promise<ApiHttpResponse> => {
      requests.push(request)
      return {
        statusCode: 200,
        contentType: 'application/json',
        body: bodyOf(answer.text ?? '{"items":[],"metadata":{"resourceVersion":"7"}}'),
        ...answer,
      }
    },
    close: async () => undefined,
  }
  return { requests, source: createHttpSource(client, resource, scope) }
}

describe('the request of an HTTP source', () => {
  it.each<[string, Scope | undefined, ListOptions, string]>([
    [
      'a first page at version 0',
      undefined,
      { limit: 500, resourceVersion: '0' },
      '/api/v1/configmaps?limit=500&resourceVersion=0',
    ],
    [
      'a page with a continue token',
      { namespace: 'shop' },
      { limit: 500, continue: 'a b=' },
      '/api/v1/namespaces/shop/configmaps?limit=500&continue=a%20b%3D',
    ],
    ['everything', undefined, {}, '/api/v1/configmaps'],
    [
      'the objects that match the selectors of the scope',
      { labelSelector: '!x', fieldSelector: 'a!=b' },
      { resourceVersion: '7', resourceVersionMatch: 'Exact' },
      '/api/v1/configmaps?labelSelector=!x&fieldSelector=a!%3Db&resourceVersion=7&resourceVersionMatch=Exact',
    ],
    [
      'the objects that match the selectors of both the scope and the call',
      { fieldSelector: 'a=b' },
      { limit: 1, fieldSelector: 'metadata.name=c' },
      '/api/v1/configmaps?fieldSelector=a%3Db%2Cmetadata.name%3Dc&limit=1',
    ],
  ])('has the right URL for a list of %s', async (_name, scope, options, target) => {
    const { requests, source } = sourceOf({}, undefined, scope)
    await source.list(options, signal)
    expect(requests.map((request) => [request.pathAndQuery, request.accept])).toEqual([[target, 'application/json']])
  })

  it.each<[string, Scope | undefined, WatchOptions, string]>([
    [
      'changes after a resourceVersion',
      undefined,
      { resourceVersion: '7', allowWatchBookmarks: true, timeoutSeconds: 300 },
      '/api/v1/nodes?watch=1&resourceVersion=7&allowWatchBookmarks=true&timeoutSeconds=300',
    ],
    [
      'initial events',
      { namespace: 'ignored for nodes' },
      { resourceVersion: '', resourceVersionMatch: 'NotOlderThan', sendInitialEvents: true },
      '/api/v1/nodes?watch=1&resourceVersion=&resourceVersionMatch=NotOlderThan&sendInitialEvents=true',
    ],
  ])('has the right URL for a watch of %s', async (_name, scope, options, target) => {
    const { requests, source } = sourceOf({}, Nodes as Resource<KubeObject>, scope)
    await source.watch(options, signal)
    expect(requests.map((request) => request.pathAndQuery)).toEqual([target])
  })

  it('accepts PartialObjectMetadataList for a list and PartialObjectMetadata for a watch if metadataOnly is set', async () => {
    const { requests, source } = sourceOf({}, undefined, { metadataOnly: true })
    await source.list({}, signal)
    await source.watch({}, signal)
    expect(requests.map((request) => request.accept)).toEqual([
      'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1',
      'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1',
    ])
  })
})

describe('an HTTP source that reads a response', () => {
  const read = async (text: string) => {
    const page = await sourceOf({ text }).source.list({}, signal)
    const names: (string | undefined)[] = []
    for await (const object of page.items) names.push(object.metadata?.name)
    return {
      names,
      version: page.resourceVersion,
      more: page.continue,
      left: page.remainingItemCount,
      problems: page.problems?.map(({ code }) => code),
    }
  }
  it.each<[string, string, Awaited<ReturnType<typeof read>>]>([
    [
      'returns the continue token and remaining count of a page',
      '{"metadata":{"resourceVersion":"7","continue":"t","remainingItemCount":3},"items":[{"metadata":{"name":"a"}}]}',
      { names: ['a'], version: '7', more: 't', left: 3, problems: [] },
    ],
    [
      'treats an empty continue token as the last page',
      '{"items":[{"metadata":{"name":"a"}}],"metadata":{"resourceVersion":"7","continue":""}}',
      { names: ['a'], version: '7', more: undefined, left: undefined, problems: [] },
    ],
    [
      'treats null items as an empty list',
      '{"metadata":{"resourceVersion":"7"},"items":null}',
      { names: [], version: '7', more: undefined, left: undefined, problems: [] },
    ],
    [
      'returns an empty resourceVersion if the list has none',
      '{"items":[]}',
      { names: [], version: '', more: undefined, left: undefined, problems: [] },
    ],
    [
      'skips and reports items without a name',
      '{"metadata":{"resourceVersion":"7"},"items":[null,{"metadata":{}},{"metadata":{"name":"a"}}]}',
      { names: ['a'], version: '7', more: undefined, left: undefined, problems: ['INF_BAD_LIST', 'INF_BAD_LIST'] },
    ],
  ])('%s', async (_name, text, expected) => expect(await read(text)).toEqual(expected))

  it.each([
    '{"items":[{"metadata":{"name":"a"}}',
    'no JSON',
    'null',
    '{"kind":"Table","metadata":{"resourceVersion":"7"},"rows":[]}',
  ])('rejects the list %j with INF_BAD_LIST', async (text) => {
    await expect(read(text)).rejects.toMatchObject({ code: 'INF_BAD_LIST', step: 'list' })
  })

  it('rejects a list or watch whose content type is not JSON', async () => {
    const { source } = sourceOf({ contentType: 'text/html; charset=utf-8' })
    await expect(source.list({}, signal)).rejects.toMatchObject({ code: 'INF_BAD_LIST' })
    await expect(source.watch({}, signal)).rejects.toMatchObject({ code: 'INF_BAD_FRAME' })
  })
})
