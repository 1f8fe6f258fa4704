// Sends the response to a scrape in pieces, compressed if the client accepts gzip. Neither the memory nor the longest
// pause of the event loop grows with the response.

import type { IncomingMessage, ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { setImmediate } from 'node:timers/promises'
import { constants, createGzip } from 'node:zlib'

/** The texts that follow a reply's `body`. Each is computed only when the client has taken the previous ones. */
export interface StreamedBody {
  readonly moreText: Iterable<string>
}

const pieceLength = 64 * 1024
/** The memory for sending one response: the state of gzip, and the pieces between the streams. */
export const streamingBytes: number = 512 * 1024
/** A client that takes nothing for this long is disconnected, so that stalled ones cannot use up the connections. */
const stallTimeoutMs = 30_000

/** Resolves when the response is complete or the client has gone. Rejects if `moreText` throws. */
export async function streamBody(
  request: IncomingMessage,
  response: ServerResponse,
  { body, moreText }: StreamedBody & { readonly body: string },
): Promise<void> {
  const isCompressed = acceptsGzip(request.headers['accept-encoding'] ?? '')
  response.setHeader('vary', 'Accept-Encoding')
  if (isCompressed) response.setHeader('content-encoding', 'gzip')
  if (request.method === 'HEAD') return void response.end()
  response.setTimeout(stallTimeoutMs)
  let failure: { readonly cause: unknown } | undefined
  async function* pieces(): AsyncGenerator<string> {
    let piece = ''
    try {
      for (const text of textsOf(body, moreText)) {
        piece += text
        if (piece.length < pieceLength) continue
        yield piece
        piece = ''
        // A fast client never causes backpressure, so this is what lets other work run.
        await setImmediate()
      }
    } catch (cause) {
      failure = { cause }
      throw cause
    }
    yield piece
  }
  const sent = isCompressed
    ? pipeline(pieces, createGzip({ level: constants.Z_BEST_SPEED }), response)
    : pipeline(pieces, response)
  await sent.catch(() => {
    if (failure !== undefined) throw failure.cause
  })
}

/** Cuts `body` into pieces too, at line ends, so that no copy of all of it waits for a slow client. */
function* textsOf(body: string, moreText: Iterable<string>): Iterable<string> {
  for (let start = 0; start < body.length;) {
    const end = body.indexOf('\n', start + pieceLength) + 1 || body.length
    yield body.slice(start, end)
    start = end
  }
  yield* moreText
}

function acceptsGzip(header: string): boolean {
  return header.split(',').some((coding) => /^\s*gzip\s*(?:;\s*q=(?!0(?:\.0*)?\s*$)[\d.]+\s*)?$/i.test(coding))
}
