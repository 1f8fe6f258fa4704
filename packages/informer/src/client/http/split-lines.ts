// Splits a watch response into lines, each of which is one JSON event. It works on bytes, so a multi-byte character
// that spans two chunks stays intact. An incomplete line is kept as a list of chunks until its end arrives.

const newline = 0x0a
const carriageReturn = 0x0d

/**
 * The default limit on a line's length. It is far above any valid watch event, since an API object is at most 3 MiB.
 */
const defaultMaxLineBytes = 64 * 1024 * 1024

/** An incremental line splitter. */
export interface LineSplitter {
  /**
   * Calls `onLine` for each non-empty line that this chunk completes, without the line ending. A line is passed as a
   * range of `bytes`, with `end` exclusive, which avoids allocating a buffer for every line of a large response.
   */
  push(chunk: Buffer, onLine: (bytes: Buffer, start: number, end: number) => void): void
  /** The length of the buffered incomplete line. */
  readonly partialLineBytes: number
}

/** Creates a splitter whose `push` throws a `RangeError` once an incomplete line exceeds `maxBytes`. */
export function createLineSplitter(maxBytes: number = defaultMaxLineBytes): LineSplitter {
  let partialLineChunks: Buffer[] = []
  let partialLineBytes = 0
  return {
    push: (chunk, onLine) => {
      let start = 0
      for (let end = chunk.indexOf(newline); end >= 0; end = chunk.indexOf(newline, start)) {
        if (partialLineBytes === 0) emitLine(onLine, chunk, start, end)
        else {
          const whole = Buffer.concat([...partialLineChunks, chunk.subarray(start, end)])
          emitLine(onLine, whole, 0, whole.length)
        }
        partialLineChunks = []
        partialLineBytes = 0
        start = end + 1
      }
      if (start < chunk.length) {
        partialLineChunks.push(chunk.subarray(start))
        partialLineBytes += chunk.length - start
      }
      if (partialLineBytes > maxBytes) throw new RangeError(`a watch event exceeds the limit of ${maxBytes} bytes`)
    },
    get partialLineBytes() {
      return partialLineBytes
    },
  }
}

function emitLine(
  onLine: (bytes: Buffer, start: number, end: number) => void,
  bytes: Buffer,
  start: number,
  end: number,
): void {
  const contentEnd = end > start && bytes[end - 1] === carriageReturn ? end - 1 : end
  if (contentEnd > start) onLine(bytes, start, contentEnd)
}
