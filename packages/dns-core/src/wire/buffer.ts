// Provides the Buffer class that dns-packet uses. Browsers have no global Buffer, so dns-packet imports its own and
// accepts no other.

import { encode } from 'dns-packet'

/** The class, taken from a value that dns-packet returns. */
export const Buffer: BufferConstructor = /* @__PURE__ */ (() => encode({}).constructor as BufferConstructor)()
/** An instance of that class. */
export type Buffer = globalThis.Buffer
