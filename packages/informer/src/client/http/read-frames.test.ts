import type { ConfigMap, KubeObject } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import type { Resource } from '../../api/resource.ts'
import { transformed } from '../../api/resource.ts'
import type { Scope, WatchFrame } from '../../api/source.ts'
import { ConfigMaps } from '../../resources.ts'
import { readWatchFrames } from './read-frames.ts'

const object = (name: string, more: object = {}) => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: { name, namespace: 'n', uid: `u-${name}`, resourceVersion: '7' },
  ...more,
})
const line = (type: string, content: unknown): string => `${JSON.stringify({ type, object: content })}\n`

async function* chunksOf(text: string, size: number): AsyncGenerator<Buffer> {
  const bytes = Buffer.from(text)
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}

async function read(
  text: string,
  options: { resource?: Resource<KubeObject>; scope?: Scope; size?: number } = {},
): Promise<string[]> {
  const { resource = ConfigMaps as Resource<KubeObject>, scope = {}, size = 1000 } = options
  const told: string[] = []
  try {
    for await (const frame of readWatchFrames(chunksOf(text, size), resource, scope)) told.push(print(frame))
  } catch (error) {
    told.push(`throws ${(error as { code?: string }).code}`)
  }
  return told
}

function print(frame: WatchFrame<KubeObject>): string {
  switch (frame.type) {
    case 'BOOKMARK':
      return `BOOKMARK ${frame.resourceVersion}${frame.isInitialEventsEnd ? ' end' : ''}`
    case 'ERROR':
      return `ERROR ${frame.status.code}`
    case 'INVALID':
      return frame.error.code
    default:
      return `${frame.type} ${frame.object.metadata?.name}${'isHidden' in frame ? ' hidden' : ''}`
  }
}

describe('readWatchFrames', () => {
  it.each<[string, string, readonly string[]]>([
    [
      'yields ADDED, MODIFIED and DELETED events in order',
      line('ADDED', object('a')) + line('MODIFIED', object('a')) + line('DELETED', object('a')),
      ['ADDED a', 'MODIFIED a', 'DELETED a'],
    ],
    [
      'yields a bookmark with its resourceVersion',
      line('BOOKMARK', { kind: 'ConfigMap', metadata: { resourceVersion: '9' } }),
      ['BOOKMARK 9'],
    ],
    [
      'marks the bookmark that ends the initial events',
      line('BOOKMARK', { metadata: { resourceVersion: '9', annotations: { 'k8s.io/initial-events-end': 'true' } } }),
      ['BOOKMARK 9 end'],
    ],
    ['yields an ERROR event with its status code', line('ERROR', { kind: 'Status', code: 410 }), ['ERROR 410']],
    [
      'reports and skips an event of an unknown type',
      line('SURPRISE', object('a')) + line('ADDED', object('b')),
      ['INF_BAD_FRAME', 'ADDED b'],
    ],
    [
      'reports and skips an object of another kind',
      line('ADDED', { ...object('a'), kind: 'Secret' }) + line('ADDED', object('b')),
      ['INF_WRONG_KIND', 'ADDED b'],
    ],
    [
      'reports and skips an object whose kind is not a string',
      line('ADDED', { ...object('a'), kind: 7 }) + line('ADDED', object('b')),
      ['INF_WRONG_KIND', 'ADDED b'],
    ],
    [
      'reports a Table as INF_WRONG_KIND',
      line('ADDED', { kind: 'Table', metadata: { name: 'a' }, rows: [] }),
      ['INF_WRONG_KIND'],
    ],
    [
      'reports an object without a name as INF_BAD_FRAME',
      line('ADDED', { kind: 'ConfigMap', metadata: {} }),
      ['INF_BAD_FRAME'],
    ],
    ['reports a null object as INF_BAD_FRAME', line('ADDED', null), ['INF_BAD_FRAME']],
    ['reports a line that is null as INF_BAD_FRAME', 'null\n', ['INF_BAD_FRAME']],
    ['reports a line that is a number as INF_BAD_FRAME', '7\n', ['INF_BAD_FRAME']],
    ['accepts an object without a kind', line('ADDED', { metadata: { name: 'a' } }), ['ADDED a']],
    ['ignores carriage returns and empty lines', `\r\n${line('ADDED', object('a')).trim()}\r\n\n`, ['ADDED a']],
    [
      'throws INF_BAD_FRAME at a line that is not JSON',
      `<html>\n${line('ADDED', object('b'))}`,
      ['throws INF_BAD_FRAME'],
    ],
    [
      'throws INF_CONNECT if the stream ends in the middle of a line',
      line('ADDED', object('a')) + line('ADDED', object('b')).slice(0, 30),
      ['ADDED a', 'throws INF_CONNECT'],
    ],
    ['reads an object with multi-byte characters', line('ADDED', object('a', { data: { text: 'ä€😀' } })), ['ADDED a']],
  ])('%s', async (_name, text, told) => {
    expect(await read(text)).toEqual(told)
    expect(await read(text, { size: 1 }), 'byte by byte').toEqual(told)
  })

  it('reads an event of nine megabytes', async () => {
    const big = 'ä'.repeat(4_500_000)
    for await (const frame of readWatchFrames(
      chunksOf(line('ADDED', object('a', { data: { big } })), 65_536),
      ConfigMaps,
      {},
    )) {
      expect((frame as { object: ConfigMap }).object.data?.['big']).toBe(big)
    }
  })

  it('accepts only PartialObjectMetadata if metadataOnly is set', async () => {
    expect(
      await read(line('ADDED', { kind: 'PartialObjectMetadata', metadata: { name: 'a' } }), {
        scope: { metadataOnly: true },
      }),
    ).toEqual(['ADDED a'])
    expect(await read(line('ADDED', object('a')), { scope: { metadataOnly: true } })).toEqual(['INF_WRONG_KIND'])
  })

  it('yields DELETED for an object that the transform filters out, and also an error if the transform throws', async () => {
    const resource = transformed(ConfigMaps as Resource<KubeObject>, (one) => {
      if (one.metadata?.name === 'bad') throw new Error('no')
      return one.metadata?.name === 'hidden' ? undefined : one
    })
    const text =
      line('ADDED', object('a')) +
      line('MODIFIED', object('hidden')) +
      line('DELETED', object('hidden')) +
      line('MODIFIED', object('bad'))
    expect(await read(text, { resource })).toEqual([
      'ADDED a',
      'DELETED hidden hidden',
      'DELETED hidden',
      'INF_TRANSFORM',
      'DELETED bad hidden',
    ])
  })
})

describe('readWatchFrames with a single event', () => {
  const first = async (text, scope = {}) =>
    (await readWatchFrames(chunksOf(text, 1000), ConfigMaps, scope).next()).value
  const long = 'x'.repeat(100)

  it('keeps managedFields only if the scope requests them', async () => {
    const metadata = { name: 'a', managedFields: [{ manager: 'kubectl' }] }
    const text = line('ADDED', { metadata })
    expect((await first(text)).object.metadata).toEqual({ name: 'a' })
    expect((await first(text, { managedFields: true })).object.metadata).toEqual(metadata)
  })

  it.each([
    ['unknown watch event type undefined', 'null\n'],
    [`unknown watch event type "${long.slice(0, 79)}`, line(long, {})],
    ['expected an object with a name, got none', line('ADDED', {})],
    [`expected a ConfigMap, got a ${long.slice(0, 80)}`, line('ADDED', object('a', { kind: long }))],
  ])('reports: %s', async (message, text) => {
    expect(await first(text)).toMatchObject({ type: 'INVALID', error: { step: 'frame', message } })
  })

  it.each([
    ['<html>\n', 'invalid JSON from the API server'],
    ['{"type":', 'ended in the middle of an event'],
  ])('fails the watch if the body is %j', async (text, reason) => {
    await expect(first(text)).rejects.toMatchObject({ step: 'watch', message: expect.stringContaining(reason) })
  })

  it('yields an empty resourceVersion for a bookmark without metadata', async () => {
    expect(await first(line('BOOKMARK', {}))).toEqual({
      type: 'BOOKMARK',
      resourceVersion: '',
      isInitialEventsEnd: false,
    })
  })
})
