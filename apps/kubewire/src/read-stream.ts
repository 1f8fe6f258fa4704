// Reads standard input or a pipe, whose size is not known in advance, while enforcing the input size limit.

import { decodeText } from '@kubewire/kube-model/manifest'
import { checkManifestSize } from '@kubewire/manifests/internal'

/** Returns the whole stream as text. `name` identifies the stream in the error for oversized input. */
export async function readStream(stream: AsyncIterable<Buffer>, name: string): Promise<string> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of stream) {
    bytes += chunk.length
    checkManifestSize(bytes, name)
    chunks.push(chunk)
  }
  return decodeText(Buffer.concat(chunks))
}
